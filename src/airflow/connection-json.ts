/**
 * Parses connections from JSON, the format used by `AIRFLOW_CONN_*` variables, `--conn-json` and secrets in
 * Vault. Parsing follows `Connection.from_json` in Airflow 2.11.2 and 3.4.1: the type is normalised, a string port
 * becomes a number, and `extra` may be an object or a JSON string. A `uri`, with an optional description, may replace
 * the other fields.
 *
 * The parser is stricter than Airflow in one respect: it rejects a non-string value in a string field, which Airflow
 * passes through.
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
} from './connection.ts'
import { AirflowFormatError } from './errors.ts'
import { parseUnambiguousUri } from './uri.ts'

/**
 * Parses a connection from JSON.
 * @throws {AirflowFormatError} 'airflow-json', 'airflow-extra', or 'airflow-uri' if its `uri` is invalid.
 */
export function parseConnectionJson(connId: string, json: Sensitive<string>): Connection {
  const record = parseJsonText(json.reveal())?.value
  if (!isJsonObject(record)) throw refused(connId, 'is not a valid JSON object')
  const unknown = Object.keys(record).filter((key) => !KEYS.includes(key))
  if (unknown.length > 0) throw refused(connId, describeUnknown(unknown))
  if (!isFalsy(record['uri'])) return inUri(connId, record)
  const password = textOf(connId, record, 'password')
  return {
    connId,
    connType: normalizeConnType(textOf(connId, record, 'conn_type') ?? ''),
    description: textOf(connId, record, 'description'),
    host: textOf(connId, record, 'host'),
    login: textOf(connId, record, 'login'),
    password: password === undefined ? undefined : sensitive(password),
    schema: textOf(connId, record, 'schema'),
    port: portOf(connId, record['port']),
    extra: extraOf(connId, record['extra']),
  }
}

const KEYS: readonly string[] = [...CONNECTION_FIELDS, 'uri']

/**
 * Describes the unknown keys of a connection for an error message. Their names are not shown, because an unknown key
 * may be part of a secret. For example, YAML parses `{ password: first,rest }` as two keys, so the end of the password
 * becomes the key `rest`.
 */
function describeUnknown(unknown: readonly string[]): string {
  const bare = (key: string): string => key.toLowerCase().replaceAll(/[\s_-]/g, '')
  const meant = KEYS.filter((key) => unknown.some((one) => bare(one) === bare(key)))
  return meant.length === 0
    ? `has an unknown key (valid keys: ${KEYS.join(', ')})`
    : `has unknown keys: did you mean ${meant.join(', ')}?`
}

function inUri(connId: string, record: JsonObject): Connection {
  const { uri = null, description: _, ...fields } = record
  if (typeof uri !== 'string') throw refused(connId, 'has a uri that is not a string')
  if (Object.values(fields).some((value) => !isFalsy(value))) {
    throw refused(connId, 'has both a uri and other fields, but Airflow accepts only one or the other')
  }
  return { ...parseUnambiguousUri(connId, sensitive(uri)), description: textOf(connId, record, 'description') }
}

function textOf(connId: string, record: JsonObject, field: (typeof CONNECTION_FIELDS)[number]): string | undefined {
  const value = record[field]
  if (value === undefined || value === null) return undefined
  if (typeof value === 'string') return value
  throw refused(connId, `has a ${field} that is not a string`, `write the ${field} as a string, in quotes`)
}

function portOf(connId: string, value: Json | undefined): number | undefined {
  if (value === undefined || isFalsy(value)) return undefined
  const port = pythonInt(value)
  if (port === undefined) throw refused(connId, 'has a port that is not a number')
  return port
}

function extraOf(connId: string, value: Json | undefined): Sensitive<JsonObject> | undefined {
  if (value === undefined || isFalsy(value)) return undefined
  const parsed = typeof value === 'string' ? parseJsonText(value)?.value : value
  if (isJsonObject(parsed)) return sensitive(parsed)
  throw new AirflowFormatError('airflow-extra', connId, 'the extra is not a JSON object')
}

function refused(connId: string, what: string, hint?: string): AirflowFormatError {
  return new AirflowFormatError('airflow-json', connId, `the connection JSON ${what}`, hint)
}
