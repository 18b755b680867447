/**
 * Converts an entry from the source Vault to the format that Plenum stores, with notes about any changes. Pure.
 *
 * The entry is parsed as Airflow's backend parses it (provider 4.7.2 and later). Unknown keys are removed first,
 * because they would make Airflow fail to load the connection.
 *
 * Invariant: notes and reasons mention fields and types but never a value. A connection's type is not secret.
 */
import {
  CONNECTION_FIELDS,
  type ConnectionField,
  type JsonObject,
  normalizeConnType,
  normalizedTypeText,
  numbersSurvive,
  type ReadConnection,
  readStoredConnection,
  storedConnection,
  storedVariable,
  uriExtraText,
} from '../../../airflow/index.ts'
import { exactNumberText, type Json, type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import type { Note } from '../found.ts'
import { normalised } from '../written-connection.ts'

export type StoredForm =
  | {
      readonly kind: 'stored'
      readonly data: Sensitive<JsonObject>
      readonly description: string | undefined
      readonly notes: readonly Note[]
    }
  | { readonly kind: 'refused'; readonly reason: string; readonly hint: string }

export function storedForm(
  kind: 'connection' | 'variable' | 'secret',
  id: string,
  data: Sensitive<JsonObject>,
): StoredForm {
  switch (kind) {
    case 'connection':
      return connectionForm(id, data.reveal())
    case 'variable':
      return variableForm(data.reveal())
    case 'secret':
      return { kind: 'stored', data, description: undefined, notes: [] }
  }
}

const KNOWN: ReadonlySet<string> = new Set([...CONNECTION_FIELDS, 'uri', 'conn_uri'])
const FIX_SOURCE_HINT = 'fix the entry in the source Vault, or import it from the source that Airflow actually uses'

function connectionForm(id: string, record: JsonObject): StoredForm {
  const { kept, notes } = withoutUnknownKeys(withPlainNumbers(record))
  if (Object.values(kept).every(isEmpty)) return refused('the secret has no connection fields', FIX_SOURCE_HINT)
  const reading = readStoredConnection(id, sensitive(kept), 'json')
  if (reading.kind === 'lost') return refused(`Airflow cannot read the connection: ${reading.reason}`, FIX_SOURCE_HINT)
  if (reading.kind === 'variable') throw new Error('a connection was read as a variable')
  const { connection } = reading
  const { texts, objects } = textsOf(connection)
  if (objects.length > 0) return refused(`expected a string for ${list(objects)}`, FIX_SOURCE_HINT)
  const ownExtra = ownText(kept)
  const stored = storedConnection({
    connId: id,
    connType: texts.get('conn_type') ?? '',
    description: texts.get('description'),
    host: texts.get('host'),
    login: texts.get('login'),
    password: kept['password'] === '' ? sensitive('') : connection.password,
    schema: texts.get('schema'),
    port: typeof connection.port === 'number' ? connection.port : undefined,
    extra: connection.extra,
  })
  return {
    kind: 'stored',
    data: ownExtra === undefined ? stored : stored.map((fields) => ({ ...fields, extra: ownExtra })),
    description: texts.get('description'),
    notes: [...notes, ...readingNotes(kept, connection, ownExtra !== undefined)],
  }
}

/**
 * Prepares the numbers in a connection for Vault. A port such as `443.0`, which Airflow accepts, becomes `443`.
 *
 * Some numbers in `extra`, such as `1.0`, would change if HashiCorp Vault's KV version 2 stored them in an object. Such
 * an `extra` is stored as a JSON string, as it is for every other import source.
 */
function withPlainNumbers({ port, extra, ...record }: JsonObject): JsonObject {
  const written = exactNumberText(port)
  const text = extra === undefined ? undefined : JSON.stringify(extra)
  return {
    ...record,
    ...(port === undefined ? {} : { port: written === undefined ? port : Number(written) }),
    ...(text === undefined ? {} : { extra: numbersSurvive(text) ? (JSON.parse(text) as Json) : text }),
  }
}

/**
 * If `conn_uri` has a value, keeps only that key, because Airflow ignores the others. Otherwise, removes the keys that
 * would make Airflow fail to load the connection: unknown keys and an empty `conn_uri`.
 */
function withoutUnknownKeys(record: JsonObject): { readonly kept: JsonObject; readonly notes: Note[] } {
  const uri = record['conn_uri']
  if (uri !== undefined && !isEmpty(uri)) {
    const beside = Object.keys(record).filter((key) => key !== 'conn_uri')
    const text = `${list(beside)} not imported: Airflow ignores all other fields when conn_uri is set`
    return { kept: { conn_uri: uri }, notes: beside.length === 0 ? [] : [{ kind: 'kept-aside', text }] }
  }
  const unknownKeys = Object.keys(record).filter((key) => !KNOWN.has(key) || key === 'conn_uri')
  const kept = Object.fromEntries(Object.entries(record).filter(([key]) => !unknownKeys.includes(key)))
  const text = `${list(unknownKeys)} not imported: unknown connection fields make Airflow fail to load the connection`
  return { kept, notes: unknownKeys.length === 0 ? [] : [{ kind: 'kept-aside', text }] }
}

const TEXT_FIELDS = ['conn_type', 'description', 'host', 'login', 'schema'] as const

interface Texts {
  readonly texts: ReadonlyMap<ConnectionField, string>
  /** The fields that contain a list or a mapping instead of a string. */
  readonly objects: readonly string[]
}

/**
 * Converts numbers to strings in fields such as `login`. Hooks expect strings in these fields, but Airflow would pass
 * them a number from Vault unchanged.
 */
function textsOf(connection: ReadConnection): Texts {
  const { connType, description, host, login, schema } = connection
  const values = { conn_type: connType, description, host, login, schema }
  const texts = new Map<ConnectionField, string>()
  const objects: string[] = []
  for (const field of TEXT_FIELDS) {
    const value = values[field]
    if (value === undefined || value === null) continue
    const number = exactNumberText(value)
    if (number !== undefined) texts.set(field, number)
    else if (typeof value === 'object') objects.push(JSON.stringify(field))
    else texts.set(field, String(value))
  }
  return { texts, objects }
}

function readingNotes(kept: JsonObject, connection: ReadConnection, isOwnExtra: boolean): Note[] {
  const notes: Note[] = []
  if (kept['conn_uri'] !== undefined || kept['uri'] !== undefined) notes.push(URI)
  const { conn_type: type, port } = kept
  if (typeof type === 'string' && type !== normalizeConnType(type)) {
    notes.push(normalised(`Airflow reads the connection type as ${normalizedTypeText(type)}`))
  }
  if (typeof port === 'string' && connection.port !== undefined) {
    notes.push(normalised('the port is converted from a string to a number, as Airflow does'))
  }
  const numbers = TEXT_FIELDS.filter((field) => {
    const value = kept[field]
    return typeof value === 'number' || typeof value === 'boolean' || exactNumberText(value) !== undefined
  })
  if (numbers.length > 0) notes.push(normalised(`non-string fields are stored as strings: ${list(numbers)}`))
  if (isOwnExtra)
    notes.push(normalised('the extra field is stored as a JSON string, to keep its numbers exactly as written'))
  return notes
}

const URI: Note = {
  kind: 'lossy',
  text: 'the connection is converted from a URI to separate fields; these details may have been lost when the URI was created: the description, capital letters in the host, and the types of values in the extra field',
}

/**
 * Returns the original JSON text of `extra` if parsing it in JavaScript would change a number. Otherwise returns
 * undefined. The text comes from the `extra` field or from the URI.
 */
function ownText({ extra, uri, conn_uri: connUri }: JsonObject): string | undefined {
  const written = connUri ?? uri
  const text = typeof written === 'string' ? uriExtraText(written) : extra
  return typeof text === 'string' && !isEmpty(text) && !numbersSurvive(text) ? text : undefined
}

function variableForm(record: JsonObject): StoredForm {
  const { value } = record
  if (value === undefined || value === null) {
    return refused(
      'the secret has no "value" key, so Airflow does not find the variable',
      'store the variable under the key "value" in the source Vault',
    )
  }
  const beside = Object.keys(record).filter((key) => key !== 'value')
  const notes: Note[] = []
  if (beside.length > 0) {
    notes.push({
      kind: 'kept-aside',
      text: `${list(beside)} not imported: Airflow reads only the "value" key of a variable`,
    })
  }
  if (typeof value !== 'string')
    notes.push(normalised("the variable's value is not a string, so it is converted to JSON text"))
  const text = typeof value === 'string' ? value : JSON.stringify(value)
  return { kind: 'stored', data: storedVariable(sensitive(text)), description: undefined, notes }
}

function isEmpty(value: Json): boolean {
  return value === null || value === '' || (typeof value === 'object' && Object.keys(value).length === 0)
}

function list(names: readonly string[]): string {
  return names.map((name) => (name.startsWith('"') ? name : JSON.stringify(name))).join(', ')
}

function refused(reason: string, hint: string): StoredForm {
  return { kind: 'refused', reason, hint }
}
