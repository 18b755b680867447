/**
 * The format in which Plenum stores connections and variables in Vault so that Airflow can read them.
 *
 *   connection  {"conn_type": "...", "host": "...", "port": 5432, "extra": {...}, ...}   only `CONNECTION_FIELDS`
 *   variable    {"value": "..."}                                                        always a string
 *
 * All provider versions read this format the same way, except that 4.7.2 and later treat port 0 as no port.
 */
import { type Json, type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { type Connection, type ConnectionField, type JsonObject, normalizeConnType } from './connection.ts'

/**
 * Converts a connection to its stored format. Empty fields are omitted, because hooks treat missing and empty fields
 * the same.
 */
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
  return sensitive(Object.fromEntries(Object.entries(fields).filter(isFilled)))
}

export function storedVariable(value: Sensitive<string>): Sensitive<JsonObject> {
  return value.map((clear) => ({ value: clear }))
}

/** Checks whether a field is non-empty. Port 0 counts as a value. */
function isFilled(field: [string, Json | undefined]): field is [string, Json] {
  const [, value] = field
  if (value === undefined || value === null || value === '') return false
  return typeof value !== 'object' || Object.keys(value).length > 0
}
