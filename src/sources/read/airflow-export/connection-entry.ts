/**
 * Reads one connection of an export.
 *
 *   json, yaml   Airflow 2.7 to 3.3: the eight fields, `null` where empty, `extra` as its own text. Nothing is lost
 *   env          a URI, or with `--serialization-format json` the same fields as JSON on the line
 *
 * People also write such files themselves, for `airflow connections import`. There an entry may be a URI (by itself, in
 * a list with one item, or under the key `uri`), `extra` may be an object and be called `extra_dejson`, and there may
 * be a `team_name`, which no export has.
 */
import { CONNECTION_FIELDS, type JsonObject } from '../../../airflow/index.ts'
import { findStandIn } from '../../../airflow/detect/index.ts'
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import { readExtra } from '../extra-text.ts'
import type { Finding, FoundEntry, Note } from '../found.ts'
import { compactJson, jsonPlain, type PlainReading } from '../json-text.ts'
import { readLocatedJson } from '../located-json.ts'
import type { YamlItem, YamlMap, YamlNode } from '../located-tree.ts'
import { notAValue } from '../not-a-value.ts'
import { readConnectionFields, readConnectionUri, type WrittenConnection } from '../written-connection.ts'
import { type Entries, type Entry, type ExportFormat, entryFinding, lossy } from './entry.ts'
import { exportedUri, extraInUri } from './exported-uri.ts'

/** Keys that Airflow prints beside a connection's fields, and that nobody stores. */
const PRINTED: ReadonlySet<string> = new Set(['id', 'is_encrypted', 'is_extra_encrypted', 'get_uri'])
const FIELDS: ReadonlySet<string> = new Set([...CONNECTION_FIELDS, 'uri'])
const KNOWN: ReadonlySet<string> = new Set([...FIELDS, ...PRINTED, 'conn_id', 'extra_dejson', 'team_name'])

export function isConnectionKey(key: string): boolean {
  return KNOWN.has(key)
}

export function connectionEntry(entry: Entry, { format, plain }: Entries): FoundEntry | Finding {
  const { id, origin } = entry
  const node = onlyItem(entry.node)
  const written = read(id, node, plain, format)
  if (written.kind === 'refused') {
    const { code = 'import-bad-connection', text, hint } = written
    const finding = entryFinding(entry, { severity: 'error', code, text, hint })
    return written === NO_CONNECTION ? { ...finding, id: undefined } : finding
  }
  const { data, description, notes } = written
  const team = node.kind === 'map' ? textAt(node, 'team_name', plain) : undefined
  return { kind: 'connection', id, data, description, team, origin, notes }
}

/** Whether a text could be meant for a connection. */
export function isConnectionText(text: string): boolean {
  return text.trimStart().startsWith('{') || text.includes('://')
}

/** The item of a list with one item, which Airflow reads as the item itself. */
function onlyItem(node: YamlNode): YamlNode {
  const [item, second] = node.kind === 'list' ? node.items : []
  return item === undefined || second !== undefined ? node : item.node
}

function read(id: string, node: YamlNode, plain: PlainReading, format: ExportFormat): WrittenConnection {
  if (node.kind === 'map') return readFields(id, node, plain)
  const standIn = node.kind === 'scalar' ? findStandIn(node.text) : undefined
  if (standIn !== undefined) return { kind: 'refused', ...notAValue(standIn) }
  if (node.kind === 'list' || (node.isPlain && plain(node.text) !== undefined)) return NO_CONNECTION
  if (!isConnectionText(node.text)) return NO_CONNECTION
  const text = sensitive(node.text.trim())
  if (text.reveal().startsWith('{')) return readJsonLine(id, text)
  // Airflow exports URIs only as lines (`env`). In JSON and YAML people wrote them.
  return format === 'env' ? readExportedUri(id, text) : readConnectionUri(id, text)
}

/** The finding has no id, because such a line may be a piece of another value. */
const NO_CONNECTION: WrittenConnection = {
  kind: 'refused',
  text: 'it is neither the fields of a connection nor a URI',
  hint: 'correct it, or remove it from the file',
}

function refused(text: string, hint: string): WrittenConnection {
  return { kind: 'refused', text, hint }
}

function readJsonLine(id: string, text: Sensitive<string>): WrittenConnection {
  const node = readLocatedJson({ shown: '', text: text.reveal(), findings: [] })
  if (node?.kind !== 'map')
    return refused('it begins like JSON, but is not valid JSON', 'export it again, or correct it here')
  return readFields(id, node, jsonPlain)
}

function readFields(id: string, node: YamlMap, plain: PlainReading): WrittenConnection {
  const other = textAt(node, 'conn_id', plain)
  if (other !== undefined && other !== id && findStandIn(other) === undefined) {
    return refused('its conn_id is not the id under which it is written', 'make the two the same')
  }
  const dejson = node.entries.get('extra_dejson')
  if (dejson !== undefined && node.entries.has('extra')) {
    return refused('it has an extra and an extra_dejson', 'keep one of the two')
  }
  // Unknown keys are kept here, so that they are refused by name later.
  const kept = [...node.entries].filter(([key]) => FIELDS.has(key) || !KNOWN.has(key))
  const entries = new Map<string, YamlItem>(dejson === undefined ? kept : [...kept, ['extra', dejson]])
  const written = readConnectionFields(id, sensitive(compactJson({ ...node, entries }, plain)))
  const extra = entries.get('extra')?.node
  return keepingNumbers(withPort(written, entries.get('port')?.node, plain), extraText(extra, plain))
}

/** Airflow keeps a port of 0 when it reads such a file, and drops it from other JSON. */
function withPort(written: WrittenConnection, port: YamlNode | undefined, plain: PlainReading): WrittenConnection {
  if (written.kind === 'refused' || port?.kind !== 'scalar' || !port.isPlain || plain(port.text) !== '0') return written
  return { ...written, data: written.data.map((fields) => ({ ...fields, port: 0 })) }
}

function extraText(node: YamlNode | undefined, plain: PlainReading): string | undefined {
  if (node === undefined) return undefined
  return node.kind === 'scalar' && !node.isPlain ? node.text : compactJson(node, plain)
}

const OWN_TEXT = 'its extra stays a text: as an object its numbers would lose digits'

/** Keeps the text of an `extra` whose numbers would change: as an object `1.0` would come back as 1. */
function keepingNumbers(written: WrittenConnection, extra: string | undefined): WrittenConnection {
  if (written.kind === 'refused' || extra === undefined) return written
  const own = readExtra(extra)
  if (own.kind !== 'text' || typeof written.data.reveal()['extra'] === 'string') return written
  const notes: Note[] = [...written.notes, { kind: 'normalised', text: OWN_TEXT }]
  return { ...written, data: written.data.map((fields) => ({ ...fields, extra: own.value })), notes }
}

function readExportedUri(id: string, written: Sensitive<string>): WrittenConnection {
  const { uri, isReadOtherwise } = exportedUri(id, written)
  const extra = extraInUri(uri.reveal())
  const read = keepingNumbers(readConnectionUri(id, uri), extra)
  if (read.kind === 'refused') return read
  const notes: Note[] = [...read.notes, ...uriLosses(read.data)]
  if (isReadOtherwise) {
    const text = 'its host is stored exactly as exported; Airflow itself would read it in lower case, or not at all'
    notes.push({ kind: 'normalised', text })
  }
  return { ...read, notes }
}

/** Notes on what `get_uri` leaves out. It is the same in Airflow 2.7 to 3.3. */
function uriLosses(data: Sensitive<JsonObject>): Note[] {
  const { port } = data.reveal()
  const lost = ['description', 'capital letters in its type', ...(port === undefined ? ['a port of 0'] : [])]
  return [lossy(`a URI does not hold: ${lost.join(', ')}; if Airflow had that, the export lost it`)]
}

function textAt({ entries }: YamlMap, key: string, plain: PlainReading): string | undefined {
  const node = entries.get(key)?.node
  if (node?.kind !== 'scalar') return undefined
  return node.isPlain && plain(node.text) === 'null' ? undefined : node.text
}
