/**
 * Converts a test's secrets into the data to write to Vault, keyed by path under the mount. Pure.
 *
 * A connection may be in any format that Airflow reads: a URI, a JSON string, or the equivalent object.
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
type TestSecretRecord = Readonly<Record<string, Written>>

export interface TestSecrets {
  /**
   * Connections by conn_id. Each is a URI, a string of Airflow's JSON (`{"conn_type": "http", …}`), or the equivalent
   * object.
   */
  readonly connections?: Readonly<Record<string, string | Sensitive<string> | TestSecretRecord>> | undefined
  /**
   * Variables by key. Strings are stored as they are. Other values are serialized as JSON, for use with
   * `deserialize_json`.
   */
  readonly variables?: TestSecretRecord | undefined
  /**
   * Airflow configuration values to store in Vault, by secret name. For example, with `sql_alchemy_conn_secret = db` in
   * Airflow's configuration, use the key `db`. If you pass any values, Airflow's role gets read access to
   * `airflow/config`.
   */
  readonly configs?: Readonly<Record<string, string | Sensitive<string>>> | undefined
  /**
   * Any other KV secrets. Each key is a path under the mount, such as `projects/trading/exchange`, and each value is
   * the secret's complete data.
   */
  readonly kv?: Readonly<Record<string, TestSecretRecord>> | undefined
}

export type EntryData = Sensitive<Record<string, Json>>

/** The path under the mount where configuration options are stored. */
export const CONFIG_PATH = 'airflow/config'

/**
 * Returns the data to write for each secret, keyed by path.
 * @throws {TestServerError} 'testing-secrets'
 * @throws {AirflowFormatError} for a connection that cannot be parsed
 */
export function seedsOf(secrets: TestSecrets, { vault, teams, entries }: Hub): Map<string, EntryData> {
  const { connections = {}, variables = {}, configs = {}, kv = {} } = secrets
  const seeds = new Map<string, EntryData>()
  // With `teams: apart`, an entry that no project declares is shared with all teams.
  const pathOf = (kind: ObjectKind, id: string): string =>
    entries.find((one) => one.kind === kind && one.id === id)?.path ??
    objectPath(vault, kind, id, teams === 'apart' ? SHARED : undefined)
  const add = (path: string, data: EntryData): void => {
    if (seeds.has(path)) throw invalidSecret(path, 'specified twice: under kv, and as a connection, variable or config')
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
    if (path.split('/').includes(''))
      throw invalidSecret(path, 'invalid path: expected names separated by "/", with no leading or trailing "/"')
    add(path, sensitive(revealRecord(data)))
  }
  return seeds
}

function accept(id: string, finding: IdFinding | undefined): void {
  if (finding?.severity === 'error') throw invalidSecret(id, `${finding.text}; ${finding.hint}`)
}

function connectionOf(id: string, written: string | Sensitive<string> | TestSecretRecord): Connection {
  const text = textOf(written)
  if (text.reveal().trimStart().startsWith('{')) return parseConnectionJson(id, text)
  const connection = parseUnambiguousUri(id, text)
  if (connection.connType !== '') return connection
  throw invalidSecret(id, 'the URI must start with a connection type, such as http://, postgres:// or aws://')
}

function textOf(written: Written): Sensitive<string> {
  const clear = revealValue(written)
  return sensitive(typeof clear === 'string' ? clear : JSON.stringify(clear))
}

function revealRecord(record: TestSecretRecord): Record<string, Json> {
  return Object.fromEntries(Object.entries(record).map(([key, value]) => [key, revealValue(value)]))
}

function revealValue(written: Written): Json {
  if (written instanceof Sensitive) return written.reveal()
  if (Array.isArray(written)) return written.map(revealValue)
  return typeof written === 'object' && written !== null ? revealRecord(written as TestSecretRecord) : written
}

export function invalidSecret(name: string, why: string): TestServerError {
  return new TestServerError('testing-secrets', `${JSON.stringify(name)}: ${why}`)
}
