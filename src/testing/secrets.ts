/**
 * Turns the secrets that a test gives into the data to write to Vault, by path below the mount. Pure.
 *
 * A connection may have any form that Airflow reads: a URI, its JSON as text, or the same as an object.
 */
import {
  checkConnectionId,
  checkVariableKey,
  type Connection,
  type IdFinding,
  parseConnectionJson,
  parseUnambiguousUri,
  storedConnection,
  storedVariable,
} from '../airflow/index.ts'
import { type Hub, type ObjectKind, objectPath, SHARED } from '../hub/index.ts'
import { type Json, Sensitive, sensitive } from '../base/sensitive/index.ts'
import { TestServerError } from './errors.ts'

/** JSON in which any value may be wrapped in `Sensitive`. */
export type Written = Json | Sensitive<Json> | readonly Written[] | { readonly [key: string]: Written }
type WrittenRecord = Readonly<Record<string, Written>>

export interface TestSecrets {
  /** Connections by conn_id: a URI, Airflow's JSON (`{"conn_type": "http", …}`) as a text, or the same as an object. */
  readonly connections?: Readonly<Record<string, string | Sensitive<string> | WrittenRecord>> | undefined
  /** Variables by key. Text stays as it is, everything else becomes JSON text, for `deserialize_json`. */
  readonly variables?: WrittenRecord | undefined
  /**
   * Configuration options by the name that Airflow's `*_secret` options give (`sql_alchemy_conn_value`). If there are
   * any, Airflow's role may also read `airflow/config`.
   */
  readonly configs?: Readonly<Record<string, string | Sensitive<string>>> | undefined
  /** The whole data of any other entry, by path below the mount: `projects/trading/exchange`. */
  readonly kv?: Readonly<Record<string, WrittenRecord>> | undefined
}

export type EntryData = Sensitive<Record<string, Json>>

/** Where configuration options lie, below the mount. */
export const CONFIG_PATH = 'airflow/config'

/** @throws {TestServerError} 'testing-secrets' @throws {AirflowFormatError} for a connection that cannot be read */
export function seedsOf(secrets: TestSecrets, { vault, teams, entries }: Hub): Map<string, EntryData> {
  const { connections = {}, variables = {}, configs = {}, kv = {} } = secrets
  const seeds = new Map<string, EntryData>()
  // Where teams are apart, what no project declares is for all of them.
  const pathOf = (kind: ObjectKind, id: string): string =>
    entries.find((one) => one.kind === kind && one.id === id)?.path ??
    objectPath(vault, kind, id, teams === 'apart' ? SHARED : undefined)
  const add = (path: string, data: EntryData): void => {
    if (seeds.has(path)) throw refused(path, 'it is given twice: under kv, and as a connection, variable or config')
    seeds.set(path, data)
  }
  for (const [id, written] of Object.entries(connections)) {
    accept(id, checkConnectionId(id))
    add(pathOf('connection', id), storedConnection(connectionOf(id, written)))
  }
  for (const [key, value] of Object.entries(variables)) {
    accept(key, checkVariableKey(key))
    add(pathOf('variable', key), storedVariable(textOf(value)))
  }
  for (const [key, value] of Object.entries(configs)) {
    accept(key, checkVariableKey(key))
    add(`${CONFIG_PATH}/${key}`, storedVariable(textOf(value)))
  }
  for (const [path, data] of Object.entries(kv)) {
    if (path.split('/').includes('')) throw refused(path, 'a path is names joined by "/", without one at either end')
    add(path, sensitive(clearRecord(data)))
  }
  return seeds
}

function accept(id: string, finding: IdFinding | undefined): void {
  if (finding?.severity === 'error') throw refused(id, `${finding.text}; ${finding.hint}`)
}

function connectionOf(id: string, written: string | Sensitive<string> | WrittenRecord): Connection {
  const text = textOf(written)
  if (text.reveal().trimStart().startsWith('{')) return parseConnectionJson(id, text)
  const connection = parseUnambiguousUri(id, text)
  if (connection.connType !== '') return connection
  throw refused(id, 'its URI has no connection type: it begins as http://, postgres://, aws://')
}

function textOf(written: Written): Sensitive<string> {
  const clear = clearOf(written)
  return sensitive(typeof clear === 'string' ? clear : JSON.stringify(clear))
}

function clearRecord(record: WrittenRecord): Record<string, Json> {
  return Object.fromEntries(Object.entries(record).map(([key, value]) => [key, clearOf(value)]))
}

function clearOf(written: Written): Json {
  if (written instanceof Sensitive) return written.reveal()
  if (Array.isArray(written)) return written.map(clearOf)
  return typeof written === 'object' && written !== null ? clearRecord(written as WrittenRecord) : written
}

function refused(name: string, why: string): TestServerError {
  return new TestServerError('testing-secrets', `${JSON.stringify(name)}: ${why}`)
}
