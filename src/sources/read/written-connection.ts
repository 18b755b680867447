/**
 * Reads a connection that is written as one text, a URI or JSON, as in environment variables, exports and settings
 * files. The result is the form in which Plenum stores it, with notes on what that changes.
 *
 * The text is read as Airflow's tasks read it. Invariant: notes and reasons name fields and types, never a value.
 */
import {
  AirflowFormatError,
  type Connection,
  type JsonObject,
  numbersSurvive,
  parseConnectionJson,
  parseUnambiguousUri,
  storedConnection,
  uriExtraText,
} from '../../airflow/index.ts'
import { findStandIn } from '../../airflow/detect/index.ts'
import { type Json, type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { DEEPEST, isTooDeep } from '../../base/text/index.ts'
import type { Note } from './found.ts'
import { compactJson, jsonPlain } from './json-text.ts'
import { keptTypeNotes } from './kept-type.ts'
import { readLocatedJson } from './located-json.ts'
import { type NotAValue, notAValue } from './not-a-value.ts'
import { quoteNumbers } from './numeric-fields.ts'

interface ReadableConnection {
  readonly kind: 'connection'
  readonly data: Sensitive<JsonObject>
  readonly description: string | undefined
  readonly notes: readonly Note[]
}

export type WrittenConnection =
  | ReadableConnection
  /** Without a code it is `import-bad-connection`. */
  | { readonly kind: 'refused'; readonly code?: NotAValue['code']; readonly text: string; readonly hint: string }

/** Reads the text as JSON if it begins with `{`, else as a URI. Blanks around it are ignored. */
export function readConnectionText(id: string, text: Sensitive<string>): WrittenConnection {
  const trimmed = text.map((clear) => clear.trim())
  return isJson(trimmed) ? readConnectionJson(id, trimmed) : readConnectionUri(id, trimmed)
}

export function readConnectionJson(id: string, json: Sensitive<string>): WrittenConnection {
  return readJson(id, json, { keepsType: false })
}

/** Reads fields given as JSON, from a source where Airflow keeps the type as it is written: `kept-type.ts`. */
export function readConnectionFields(id: string, json: Sensitive<string>): WrittenConnection {
  const written = readJson(id, json, { keepsType: true })
  // The user wrote fields, often in YAML, and has never seen this JSON.
  return written.kind === 'refused' ? { ...written, text: written.text.replace('its JSON form', 'it') } : written
}

function readJson(
  id: string,
  json: Sensitive<string>,
  { keepsType }: { readonly keepsType: boolean },
): WrittenConnection {
  return attempt(id, json, 'correct it in the source: Airflow cannot read it either', () => {
    const quoted = quoteNumbers(json)
    const connection = parseConnectionJson(id, quoted.json)
    const record = JSON.parse(json.reveal()) as JsonObject
    const { uri } = record
    if (typeof uri === 'string' && uri !== '') {
      return describedAs(connection.description, readConnectionUri(id, sensitive(uri)))
    }
    if (isTooDeep(connection.extra?.reveal())) return TOO_DEEP
    const { conn_type: type } = record
    const extra = extraText(json.reveal(), record['extra'])
    const notes = [...quoted.notes, ...jsonNotes(record, connection)]
    if (typeof type !== 'string' || type === '') return formed(connection, extra, notes)
    if (!keepsType) return formed(connection, extra, [...typeNotes(type, connection), ...notes])
    const written = formed(connection, extra, [...keptTypeNotes(type), ...notes])
    return { ...written, data: written.data.map((fields) => ({ ...fields, conn_type: type })) }
  })
}

export function readConnectionUri(id: string, uri: Sensitive<string>): WrittenConnection {
  return attempt(id, uri, 'percent-encode login, password, host and schema, or write it as JSON', () => {
    const connection = parseUnambiguousUri(id, uri)
    if (connection.connType === '') return UNTYPED
    if (isTooDeep(connection.extra?.reveal())) return TOO_DEEP
    const extra = uriExtraText(uri.reveal())
    return formed(connection, extra, uriNotes(uri.reveal(), connection, extra === undefined))
  })
}

/** Adds the description that stands beside a URI, because a URI itself has none. */
function describedAs(description: string | undefined, written: WrittenConnection): WrittenConnection {
  if (written.kind === 'refused' || description === undefined || description === '') return written
  return { ...written, description, data: written.data.map((fields) => ({ ...fields, description })) }
}

function isJson(text: Sensitive<string>): boolean {
  return text.reveal().startsWith('{')
}

function attempt(id: string, text: Sensitive<string>, hint: string, read: () => WrittenConnection): WrittenConnection {
  // Before parsing, because the `/` and `#` of a placeholder would split a URI in the wrong places.
  const standIn = findStandIn(text.reveal())
  if (standIn !== undefined) return { kind: 'refused', ...notAValue(standIn) }
  try {
    return read()
  } catch (error) {
    if (!(error instanceof AirflowFormatError)) throw error
    // Removes the id from the message, because a finding shows it anyway.
    return {
      kind: 'refused',
      text: error.message.replace(`connection ${JSON.stringify(id)}: `, ''),
      hint: error.hint ?? hint,
    }
  }
}

const TOO_DEEP: WrittenConnection = {
  kind: 'refused',
  text: `its extra is nested deeper than ${DEEPEST} levels`,
  hint: 'make it flatter, or keep it in a variable as text',
}

const UNTYPED: WrittenConnection = {
  kind: 'refused',
  text: 'the URI has no type that Airflow can read',
  hint: 'begin it with the type, "-" in place of "_": google-cloud-platform://',
}

/** `extra`: the text of the connection's extra, where that is JSON. */
function formed(connection: Connection, extra: string | undefined, notes: readonly Note[]): ReadableConnection {
  const stored = storedConnection(connection)
  const { description } = connection
  const own = extra !== undefined && !numbersSurvive(extra) ? extra : undefined
  return {
    kind: 'connection',
    data: own === undefined ? stored : stored.map((fields) => ({ ...fields, extra: own })),
    description: description === '' ? undefined : description,
    notes:
      own === undefined
        ? notes
        : [...notes, normalised('its extra stays a text: as an object its numbers would change')],
  }
}

function extraText(json: string, extra: Json | undefined): string | undefined {
  if (typeof extra === 'string') return extra
  if (extra === undefined || extra === null) return undefined
  // Parses the text again, to have numbers as they are written.
  const tree = readLocatedJson({ shown: '', text: json, findings: [] })
  const node = tree?.kind === 'map' ? tree.entries.get('extra')?.node : undefined
  return node === undefined ? undefined : compactJson(node, jsonPlain)
}

function jsonNotes(record: JsonObject, connection: Connection): Note[] {
  const { port } = record
  const notes: Note[] = []
  if (connection.connType === '') {
    notes.push(normalised('it has no type: Airflow up to 3.3 accepts that, and later versions refuse it'))
  }
  if (connection.port !== undefined && port !== connection.port) {
    notes.push(normalised('its port is not a whole number and is stored as one, as Airflow reads it'))
  }
  return notes
}

function uriNotes(uri: string, connection: Connection, isPlainQuery: boolean): Note[] {
  const { connType, host = '', extra } = connection
  const type = /^[^:]*/.exec(uri)?.[0] ?? ''
  const notes = typeNotes(type, connection)
  if (connType === 'https') {
    notes.push(normalised('its type is https, for which Airflow has no hook; http://https://… means a host with https'))
  }
  if (!uri.includes(host) && uri.toLowerCase().includes(host)) {
    notes.push(normalised('its host is written with capitals; Airflow reads a host in lower case'))
  }
  if (isPlainQuery && Object.values(extra?.reveal() ?? {}).some(looksTyped)) {
    notes.push({
      kind: 'dialect',
      text: 'numbers, true, false, null in its query are texts, as tasks read them; the API server of Airflow 3.3 reads them as JSON',
    })
  }
  return notes
}

/** Notes on the type. They never quote what is before the "://", which may be a piece of a password. */
function typeNotes(type: string, { connType }: Connection): Note[] {
  // In a URI `-` is the only way to write `_`.
  if (connType === type.replaceAll('-', '_')) return []
  const isPostgres = connType === 'postgres'
  return [normalised(isPostgres ? 'the type postgresql is read as postgres' : 'its type is read in lower case')]
}

function looksTyped(value: Json): boolean {
  return typeof value === 'string' && /^\s*(?:-?\d[\d.eE+-]*|true|false|null|[[{].*)\s*$/s.test(value)
}

function normalised(text: string): Note {
  return { kind: 'normalised', text }
}
