/**
 * Predicts what Airflow would read from a secret in Vault, by reproducing Airflow's VaultBackend without Python. The
 * backend's parsing changed in provider 4.7.2, and both behaviours are covered. They were checked against provider
 * 4.7.1 on Airflow 2.11.2 and provider 4.8.4 on Airflow 3.4.1.
 *
 * The result is `lost` if Airflow could not use the secret.
 *
 * Invariant: the reason for a `lost` result never contains a value. It may contain the names of unknown keys.
 *
 * Airflow 2, the Airflow 3 server and the Task SDK read some secrets differently. Tasks must keep working after an
 * Airflow upgrade, so a secret is `lost` if any of the three cannot use it. This affects the following cases:
 * - `extra` is not a JSON object: Airflow 3 raises, while Airflow 2 warns and returns an empty object.
 * - There is a `team_name` key: only the server model of Airflow 3.2 and later accepts it.
 * - `conn_type` is not a string: Airflow raises or passes it on, and no hook is found for it.
 * - A variable's value is not a string: the backend passes it on, but JSON parsing and the Execution API fail.
 *
 * A connection without a type is not `lost`, because Airflow up to 3.4.1 reads it.
 */
import { type Json, type Sensitive, sensitive } from '../base/sensitive/index.ts'
import {
  CONNECTION_FIELDS,
  type Connection,
  isFalsy,
  isJsonObject,
  type JsonObject,
  normalizeConnType,
  parseJsonText,
  pythonInt,
  pythonStrip,
} from './connection.ts'
import { AirflowFormatError } from './errors.ts'
import { hasSpilledPassword } from './spilled-password.ts'
import { parseConnectionUri } from './uri.ts'

/**
 * The way that a version of the HashiCorp provider converts a Vault secret into a connection:
 * - `constructor`: versions up to 4.7.1 call `Connection(conn_id, **secret)`.
 * - `json`: versions 4.7.2 and later call `from_json`.
 */
export type ProviderGeneration = 'constructor' | 'json'

/** Like `Connection`, but fields can contain any JSON, because Airflow does not validate most stored values. */
export interface ReadConnection {
  readonly connId: string
  readonly connType?: Json | undefined
  readonly description?: Json | undefined
  readonly host?: Json | undefined
  readonly login?: Json | undefined
  readonly password?: Sensitive<string> | undefined
  readonly schema?: Json | undefined
  /** Provider versions up to 4.7.1 do not convert a string port to a number. Some drivers reject such a port. */
  readonly port?: Json | undefined
  readonly extra?: Sensitive<JsonObject> | undefined
}

export type AirflowReading =
  | { readonly kind: 'connection'; readonly connection: ReadConnection }
  | { readonly kind: 'variable'; readonly value: Sensitive<string> }
  /**
   * Airflow cannot use the secret. Either the lookup reports that the ID "isn't defined", or a task fails when it uses
   * the result.
   */
  | { readonly kind: 'lost'; readonly reason: string }

export function readStoredConnection(
  connId: string,
  data: Sensitive<JsonObject>,
  generation: ProviderGeneration,
): AirflowReading {
  const record = data.reveal()
  return isFalsy(record['conn_uri'])
    ? readRecord(connId, record, generation)
    : readUri(connId, record['conn_uri'], generation)
}

export function readStoredVariable(data: Sensitive<JsonObject>): AirflowReading {
  const value = data.reveal()['value']
  if (typeof value === 'string') return { kind: 'variable', value: sensitive(value) }
  if (value === undefined || value === null) return lost('the "value" field is missing')
  return lost('the "value" field is not a string')
}

/** Airflow ignores all other keys of a secret that has a `conn_uri`. */
function readUri(connId: string, uri: Json | undefined, generation: ProviderGeneration): AirflowReading {
  if (typeof uri !== 'string') return lost('the "conn_uri" field is not a string')
  const text = generation === 'json' ? pythonStrip(uri) : uri
  if (generation === 'constructor' || !text.startsWith('{')) return parseUri(connId, text)
  const record = parseJsonText(text)?.value
  return isJsonObject(record)
    ? readRecord(connId, record, 'json')
    : lost('the "conn_uri" field starts with "{" but is not valid JSON')
}

function parseUri(connId: string, text: string): AirflowReading {
  try {
    const connection: Connection = parseConnectionUri(connId, sensitive(text))
    // Airflow's model takes an empty password for none. The Task SDK keeps the empty string.
    const password = connection.password?.reveal() ? connection.password : undefined
    return hasSpilledPassword(text)
      ? lost(SPILLED_PASSWORD)
      : { kind: 'connection', connection: { ...connection, password } }
  } catch (error) {
    if (error instanceof AirflowFormatError)
      return lost(error.code === 'airflow-uri' ? 'the URI is invalid' : EXTRA_NOT_AN_OBJECT)
    throw error
  }
}

const SPILLED_PASSWORD = 'the URI contains an unencoded "@" after a "?", "/" or "#", so the password is truncated'
const EXTRA_NOT_AN_OBJECT = 'the "extra" field is not a JSON object'
/** The start of the message that lists a stored connection's unknown keys. */
export const UNKNOWN_KEYS = 'it contains keys that are not connection fields'

const KNOWN: ReadonlySet<string> = new Set([...CONNECTION_FIELDS, 'uri'])

function readRecord(connId: string, record: JsonObject, generation: ProviderGeneration): AirflowReading {
  const unknown = Object.keys(record).filter((key) => !KNOWN.has(key))
  if (unknown.length > 0) {
    return lost(`${UNKNOWN_KEYS}: ${unknown.map((key) => JSON.stringify(key)).join(', ')}`)
  }
  const { uri, description } = record
  if (uri === undefined || uri === null) return readFields(connId, record, generation)
  if (mixesUri(record, generation)) return lost('the "uri" field cannot be combined with other fields')
  if (isFalsy(uri) && (generation === 'constructor' || uri === '')) return readFields(connId, record, generation)
  const reading = typeof uri === 'string' ? parseUri(connId, uri) : lost('the "uri" field is not a string')
  if (reading.kind !== 'connection') return reading
  return { kind: 'connection', connection: { ...reading.connection, description: nullToUndefined(description) } }
}

/**
 * Checks whether Airflow would reject a connection for having both `uri` and other fields. The `Connection` constructor
 * allows other fields if they are all empty. The Task SDK's `from_json` is stricter: it allows only `extra`,
 * `conn_type` and `port`, and they must be empty.
 */
function mixesUri({ uri, ...fields }: JsonObject, generation: ProviderGeneration): boolean {
  if (generation === 'constructor') {
    const { description: _, ...rest } = fields
    return !isFalsy(uri) && Object.values(rest).some((value) => !isFalsy(value))
  }
  const { extra, conn_type, port, ...kept } = fields
  return Object.keys(kept).length > 0 || [extra, conn_type, port].some((value) => !isFalsy(value))
}

function readFields(connId: string, record: JsonObject, generation: ProviderGeneration): AirflowReading {
  const { conn_type, description, host, login, password, schema } = record
  if (!isFalsy(conn_type) && typeof conn_type !== 'string') return lost('the "conn_type" field is not a string')
  // Airflow's model encrypts the password, so it must be a string.
  if (!isFalsy(password) && typeof password !== 'string') return lost('the "password" field is not a string')
  const extra = readExtra(record['extra'])
  if (extra === undefined) return lost(EXTRA_NOT_AN_OBJECT)
  const typed =
    generation === 'json'
      ? readTyped(record)
      : { connType: nullToUndefined(conn_type), port: nullToUndefined(record['port']) }
  if (typeof typed === 'string') return lost(typed)
  return {
    kind: 'connection',
    connection: {
      connId,
      ...typed,
      description: nullToUndefined(description),
      host: nullToUndefined(host),
      login: nullToUndefined(login),
      password: typeof password === 'string' && password !== '' ? sensitive(password) : undefined,
      schema: nullToUndefined(schema),
      extra: extra === 'none' ? undefined : sensitive(extra),
    },
  }
}

/**
 * Converts `conn_type` and `port` as Airflow's `from_json` does. If `from_json` would raise an error, returns the
 * reason instead.
 */
function readTyped({ conn_type, port }: JsonObject): Pick<ReadConnection, 'connType' | 'port'> | string {
  const number = port === undefined || isFalsy(port) ? 'none' : pythonInt(port)
  if (number === undefined) return 'the "port" field is not a number'
  return {
    connType: typeof conn_type === 'string' && conn_type !== '' ? normalizeConnType(conn_type) : undefined,
    port: number === 'none' ? undefined : number,
  }
}

/** Parses `extra`. Returns undefined if the value is neither an object nor a string that contains a JSON object. */
function readExtra(value: Json | undefined): JsonObject | 'none' | undefined {
  if (value === undefined || isFalsy(value)) return 'none'
  const parsed = typeof value === 'string' ? parseJsonText(value)?.value : value
  return isJsonObject(parsed) ? parsed : undefined
}

function nullToUndefined(value: Json | undefined): Json | undefined {
  return value === null ? undefined : value
}

function lost(reason: string): AirflowReading {
  return { kind: 'lost', reason }
}
