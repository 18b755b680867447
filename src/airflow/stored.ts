/**
 * The format in which Plenum stores connections and variables in Vault so that Airflow can read them.
 *
 *   connection  {"conn_type": "...", "host": "...", "port": 5432, "extra": {...}, ...}   only `CONNECTION_FIELDS`
 *   variable    {"value": "..."}                                                        always a string
 *
 * All provider versions read this format the same way, except that 4.7.2 and later treat port 0 as no port.
 */
import { type Json, type Sensitive, sensitive } from '../base/sensitive/index.ts'
import {
  type Connection,
  type ConnectionField,
  isJsonObject,
  type JsonObject,
  normalizeConnType,
} from './connection.ts'

/** Converts a connection to its stored format. */
export function storedConnection(connection: Connection): Sensitive<JsonObject> {
  const { connType, description, host, login, password, schema, port, extra } = connection
  const fields: Record<ConnectionField, Json | undefined> = {
    conn_type: normalizeConnType(connType),
    description,
    host,
    login,
    password: password?.reveal(),
    schema,
    port,
    extra: extra?.reveal(),
  }
  return sensitive(storedFields(fields))
}

export function storedVariable(value: Sensitive<string>): Sensitive<JsonObject> {
  return value.map((clear) => ({ value: clear }))
}

/** The fields that a task gets as `''` if they are empty, and as `None` if they are missing. */
export const MAY_BE_EMPTY: ReadonlySet<string> = new Set(['host', 'login', 'password', 'schema'])

/** Airflow reads the object `{}` as no extra, and a task's `json.loads(connection.extra)` would then fail. */
const EMPTY_EXTRA = '{}'

/** Leaves out the empty fields that Airflow treats as missing. Port 0 counts as a value. */
export function storedFields(fields: Readonly<Record<string, Json | undefined>>): JsonObject {
  const stored = Object.entries(fields).flatMap(([name, value]): [string, Json][] => {
    if (value === undefined || value === null || (value === '' && !MAY_BE_EMPTY.has(name))) return []
    if (!isJsonObject(value) || Object.keys(value).length > 0) return [[name, value]]
    return name === 'extra' ? [[name, EMPTY_EXTRA]] : []
  })
  return Object.fromEntries(stored)
}

/** For telling whether two copies are of the same connection. Airflow's forms and formats disagree on empty fields. */
export function withoutEmptyFields(data: JsonObject): JsonObject {
  const isEmpty = (name: string, value: Json): boolean =>
    name === 'extra' ? value === EMPTY_EXTRA : value === '' && MAY_BE_EMPTY.has(name)
  return Object.fromEntries(Object.entries(data).filter(([name, value]) => !isEmpty(name, value)))
}
