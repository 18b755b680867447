/**
 * Converts an object of another Vault to the form in which Plenum stores it, with notes on what that changes. Pure.
 *
 * The object is read as Airflow's backend reads it (provider 4.7.2 and later). Keys that no connection has would make
 * Airflow lose the connection, so they are removed first.
 *
 * Invariant: notes and reasons name fields and types, never a value. A connection's type is no secret.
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
import { exactJsonText, exactNumberText, type Json, type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import type { Note } from '../found.ts'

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
const FILL_IN = 'correct it in the source, or import it from where Airflow has it'

function connectionForm(id: string, record: JsonObject): StoredForm {
  const { kept, notes } = withoutStrangers(withPlainNumbers(record))
  if (Object.values(kept).every(isEmpty)) return refused('it has none of the fields of a connection', FILL_IN)
  const reading = readStoredConnection(id, sensitive(kept), 'json')
  if (reading.kind === 'lost') return refused(`Airflow cannot read it: ${reading.reason}`, FILL_IN)
  if (reading.kind === 'variable') throw new Error('a connection was read as a variable')
  const { connection } = reading
  const { texts, objects } = textsOf(connection)
  if (objects.length > 0) return refused(`${list(objects)} should be text and is not`, FILL_IN)
  const ownExtra = ownText(kept)
  const stored = storedConnection({
    connId: id,
    connType: texts.get('conn_type') ?? '',
    description: texts.get('description'),
    host: texts.get('host'),
    login: texts.get('login'),
    password: connection.password,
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
 * Airflow accepts `443.0` as a port, so it becomes a plain number. An `extra` with numbers that would change becomes
 * text, as from every source: version 2 of a real Vault keeps such numbers only in a text.
 */
function withPlainNumbers({ port, extra, ...record }: JsonObject): JsonObject {
  const written = exactNumberText(port)
  const text = extra === undefined ? undefined : exactJsonText(extra)
  return {
    ...record,
    ...(port === undefined ? {} : { port: written === undefined ? port : Number(written) }),
    ...(text === undefined ? {} : { extra: numbersSurvive(text) ? (JSON.parse(text) as Json) : text }),
  }
}

/**
 * The record without the keys that make Airflow lose it. `conn_uri` wins over everything beside it, but an empty one is
 * an unknown key to Airflow.
 */
function withoutStrangers(record: JsonObject): { readonly kept: JsonObject; readonly notes: Note[] } {
  const uri = record['conn_uri']
  if (uri !== undefined && !isEmpty(uri)) {
    const beside = Object.keys(record).filter((key) => key !== 'conn_uri')
    const text = `${list(beside)} beside conn_uri: Airflow does not read it, and it is not imported`
    return { kept: { conn_uri: uri }, notes: beside.length === 0 ? [] : [{ kind: 'kept-aside', text }] }
  }
  const strange = Object.keys(record).filter((key) => !KNOWN.has(key) || key === 'conn_uri')
  const kept = Object.fromEntries(Object.entries(record).filter(([key]) => !strange.includes(key)))
  const text = `${list(strange)} is no field of a connection: Airflow loses this connection because of it; it is not imported`
  return { kept, notes: strange.length === 0 ? [] : [{ kind: 'kept-aside', text }] }
}

const TEXT_FIELDS = ['conn_type', 'description', 'host', 'login', 'schema'] as const

interface Texts {
  readonly texts: ReadonlyMap<ConnectionField, string>
  /** Fields that hold a list or a mapping. */
  readonly objects: readonly string[]
}

/** The fields that should be text. Airflow passes on a number as it is, and every hook uses it as text. */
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
    notes.push(normalised(`its type is read as ${normalizedTypeText(type)}`))
  }
  if (typeof port === 'string' && connection.port !== undefined) {
    notes.push(normalised('its port is text and is stored as a number, as Airflow reads it'))
  }
  const numbers = TEXT_FIELDS.filter((field) => {
    const value = kept[field]
    return typeof value === 'number' || typeof value === 'boolean' || exactNumberText(value) !== undefined
  })
  if (numbers.length > 0) notes.push(normalised(`${list(numbers)} is not text and is stored as text`))
  if (isOwnExtra) notes.push(normalised('its extra is kept as a text: in an object its numbers would change'))
  return notes
}

const URI: Note = {
  kind: 'lossy',
  text: 'it is a URI, which has no description, no upper case in a host, and only texts in a plain query; it is stored as the eight fields of a connection',
}

/** The text of an `extra`, alone or in a URI, if it has numbers that JavaScript cannot keep. */
function ownText({ extra, uri, conn_uri: connUri }: JsonObject): string | undefined {
  const written = connUri ?? uri
  const text = typeof written === 'string' ? uriExtraText(written) : extra
  return typeof text === 'string' && !isEmpty(text) && !numbersSurvive(text) ? text : undefined
}

function variableForm(record: JsonObject): StoredForm {
  const { value } = record
  if (value === undefined || value === null) {
    return refused('it has no "value", and Airflow finds nothing', 'put the text under the key "value" in the source')
  }
  const beside = Object.keys(record).filter((key) => key !== 'value')
  const notes: Note[] = []
  if (beside.length > 0) {
    notes.push({
      kind: 'kept-aside',
      text: `${list(beside)} beside value: Airflow does not read it; it is not imported`,
    })
  }
  if (typeof value !== 'string') notes.push(normalised('its value is not text and is stored as JSON text'))
  const text = typeof value === 'string' ? value : exactJsonText(value)
  return { kind: 'stored', data: storedVariable(sensitive(text)), description: undefined, notes }
}

function isEmpty(value: Json): boolean {
  return value === null || value === '' || (typeof value === 'object' && Object.keys(value).length === 0)
}

function list(names: readonly string[]): string {
  return names.map((name) => (name.startsWith('"') ? name : JSON.stringify(name))).join(', ')
}

function normalised(text: string): Note {
  return { kind: 'normalised', text }
}

function refused(reason: string, hint: string): StoredForm {
  return { kind: 'refused', reason, hint }
}
