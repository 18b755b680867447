/**
 * Summarizes a connection as its type, host and port, for users who browse entries without reading their values. Pure.
 *
 * Invariant: if `host` is a URL, the summary includes only its scheme, hostname and port, because the rest of the URL
 * may be secret.
 *
 * A stored summary includes the number and timestamp of the version that it describes. It is ignored unless both match.
 */
import { isFalsy, type JsonObject, normalizeConnType } from '../airflow/connection.ts'
import { isSecretHost } from '../airflow/detect/hosts.ts'
import { looksRandom } from '../airflow/detect/randomness.ts'
import { readStoredConnection } from '../airflow/reading.ts'
import { parseRecord } from '../base/json/record.ts'
import { type Json, type Sensitive, sensitive, withPlainNumbers } from '../base/sensitive/index.ts'
import { CHANGE_PREFIX, type CustomMetadata } from './formats/marks.ts'
import { parsePort } from './port.ts'

/** A connection's type, host and port. A key is absent if that field is not set. */
export interface ConnectionSummary {
  readonly type?: string | undefined
  /** The host. Ends with `OMISSION_MARKER` if part of the field was omitted. */
  readonly host?: string | undefined
  readonly port?: number | undefined
}

export const OMISSION_MARKER = '...'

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
 * Summarizes a connection. If `data` is a merge patch, pass the previous summary as `before`. Returns undefined for a
 * URI that Airflow cannot parse, because any part of it may be the password.
 */
export function summarize(data: Sensitive<JsonObject>, before: ConnectionSummary = {}): ConnectionSummary | undefined {
  const record = withPlainNumbers(data.reveal()) as JsonObject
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
  // Require `://`. Without it, Airflow would read the start of `user:password@host` as the connection type.
  const [, afterScheme] = /^[\w+.-]+:\/\/(?:https?:\/\/)?(.*)$/s.exec(uri) ?? []
  const reading = readStoredConnection('', sensitive({ conn_uri: uri }), 'json')
  if (afterScheme === undefined || reading.kind !== 'connection') return undefined
  const { connType, host, port } = reading.connection
  // Hide the host if an `@` follows it, as in `user:12/34@example.com`. What Airflow reads as the host and port may
  // then be part of the credentials.
  if (/^[^/?#]*[/?#].*@/s.test(afterScheme)) return { type: typeOf(connType), host: OMISSION_MARKER }
  return { type: typeOf(connType), host: hostOf(host), port: portOf(port) }
}

function typeOf(value: Json | undefined): string | undefined {
  const type = typeof value === 'string' ? normalizeConnType(value) : ''
  return TYPE.test(type) && !looksRandom(type) ? type : undefined
}

function hostOf(value: Json | undefined): string | undefined {
  if (value === undefined || isFalsy(value)) return undefined
  if (typeof value !== 'string' || value.includes('@')) return OMISSION_MARKER
  const [server = '', name = ''] = SERVER.exec(value) ?? []
  if (server === '' || looksRandom(name) || isSecretHost(server)) return OMISSION_MARKER
  const rest = value.slice(server.length)
  return rest === '' || rest === '/' ? value : `${server}${rest[0]}${OMISSION_MARKER}`
}

function portOf(value: Json | undefined): number | undefined {
  return typeof value === 'string' || typeof value === 'number' ? parsePort(String(value)) : undefined
}

/** Builds the custom metadata key and value that store a summary. */
export function summaryRecord({ version, at }: Written, summary: ConnectionSummary): CustomMetadata {
  return { [KEY]: JSON.stringify({ v: FORMAT, version, at, ...summary }) }
}

/** Reads the stored summary of a version, or returns undefined if it has none. */
export function readSummaryRecord(marks: CustomMetadata, { version, at }: Written): ConnectionSummary | undefined {
  const stored = parseRecord(marks[KEY] ?? '')
  return stored?.['v'] === FORMAT && stored['version'] === version && stored['at'] === at
    ? checkedSummary(stored)
    : undefined
}

/**
 * Drops invalid fields from a stored summary. The summary is untrusted, because anyone who can change the entry may
 * have written it.
 */
export function checkedSummary({ type, host, port }: Readonly<Record<string, unknown>>): ConnectionSummary {
  return {
    type: typeof type === 'string' && TYPE.test(type) ? type : undefined,
    host: typeof host === 'string' && /^[!-~]{1,310}$/.test(host) ? host : undefined,
    port: typeof port === 'number' ? portOf(port) : undefined,
  }
}
