/**
 * The type, host and port of a connection, for those who browse without reading its value. Pure, and also runs in the
 * browser.
 *
 * Invariant: a summary has no part of `host` but the scheme, the name of the server and its port, because the rest of a
 * URL may be a secret. Like a change record, a stored summary counts only for the version with its number and time.
 */
import { isFalsy, type JsonObject, normalizeConnType } from '../airflow/connection.ts'
import { isSecretHost } from '../airflow/detect/hosts.ts'
import { looksRandom } from '../airflow/detect/randomness.ts'
import { readStoredConnection } from '../airflow/reading.ts'
import { parseRecord } from '../base/json/record.ts'
import { exactJsonText, type Json, type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { CHANGE_PREFIX, type CustomMetadata } from './marks.ts'
import { parsePort } from './port.ts'

/** A missing key means that the field is not set. */
export interface ConnectionSummary {
  readonly type?: string | undefined
  /** Ends with `LEFT_OUT` if the field has more. */
  readonly host?: string | undefined
  readonly port?: number | undefined
}

export const LEFT_OUT = '...'

const FORMAT = 1
const KEY = `${CHANGE_PREFIX}connection`
const TYPE = /^[\w.+-]{1,64}$/
const SERVER = /^(?:(?:jdbc:)?[a-z][\w+.-]{0,31}:\/\/)?(\[[\da-f:.]{2,45}\]|[\w.-]{1,253})(?::\d{1,5})?(?=[/?#;,]|$)/i

interface Written {
  readonly version: number
  /** The version's `created_time`, in Unix ms. */
  readonly at: number
}

/**
 * `before` is the summary that a merge patch applies to. Undefined if the connection is a URI that Airflow cannot read,
 * because any part of that may be the password.
 */
export function summarize(data: Sensitive<JsonObject>, before: ConnectionSummary = {}): ConnectionSummary | undefined {
  const record = JSON.parse(exactJsonText(data.reveal())) as JsonObject
  const uris = [record['conn_uri'], record['uri']].filter((one) => one !== undefined)
  const uri = uris.find((one) => !isFalsy(one))
  if (uri !== undefined) return typeof uri === 'string' ? summarizeUri(uri.trim()) : undefined
  const kept = uris.length === 0 ? before : {}
  const { conn_type: type, host, port } = record
  return {
    type: type === undefined ? kept.type : typeOf(type),
    host: host === undefined ? kept.host : hostOf(host),
    port: port === undefined ? kept.port : portOf(port),
  }
}

function summarizeUri(uri: string): ConnectionSummary | undefined {
  const fields = parseRecord(uri)
  if (fields !== undefined) return summarize(sensitive(fields as JsonObject))
  // Without `://`, Airflow takes the start of `user:password@host` for a type.
  const [, afterScheme] = /^[\w+.-]+:\/\/(?:https?:\/\/)?(.*)$/s.exec(uri) ?? []
  const reading = readStoredConnection('', sensitive({ conn_uri: uri }), 'json')
  if (afterScheme === undefined || reading.kind !== 'connection') return undefined
  const { connType, host, port } = reading.connection
  // With an `@` further on, what Airflow takes for the host may be the start of a password or token.
  if (/^[^/?#]*[/?#].*@/s.test(afterScheme)) return { type: typeOf(connType), host: LEFT_OUT }
  return { type: typeOf(connType), host: hostOf(host), port: portOf(port) }
}

function typeOf(value: Json | undefined): string | undefined {
  const type = typeof value === 'string' ? normalizeConnType(value) : ''
  return TYPE.test(type) && !looksRandom(type) ? type : undefined
}

function hostOf(value: Json | undefined): string | undefined {
  if (value === undefined || isFalsy(value)) return undefined
  if (typeof value !== 'string' || value.includes('@')) return LEFT_OUT
  const [server = '', name = ''] = SERVER.exec(value) ?? []
  if (server === '' || looksRandom(name) || isSecretHost(server)) return LEFT_OUT
  const rest = value.slice(server.length)
  return rest === '' || rest === '/' ? value : `${server}${rest[0]}${LEFT_OUT}`
}

function portOf(value: Json | undefined): number | undefined {
  return typeof value === 'string' || typeof value === 'number' ? parsePort(String(value)) : undefined
}

/** The key and value to add to the custom metadata. */
export function summaryRecord({ version, at }: Written, summary: ConnectionSummary): CustomMetadata {
  return { [KEY]: JSON.stringify({ v: FORMAT, version, at, ...summary }) }
}

/** Undefined if this version has none. */
export function readSummaryRecord(marks: CustomMetadata, { version, at }: Written): ConnectionSummary | undefined {
  const stored = parseRecord(marks[KEY] ?? '')
  return stored?.['v'] === FORMAT && stored['version'] === version && stored['at'] === at
    ? checkedSummary(stored)
    : undefined
}

/** Anyone who may change an entry can write its summary. */
export function checkedSummary({ type, host, port }: Readonly<Record<string, unknown>>): ConnectionSummary {
  return {
    type: typeof type === 'string' && TYPE.test(type) ? type : undefined,
    host: typeof host === 'string' && /^[!-~]{1,310}$/.test(host) ? host : undefined,
    port: typeof port === 'number' ? portOf(port) : undefined,
  }
}
