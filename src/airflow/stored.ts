/**
 * The form in which Plenum writes connections and variables to Vault, so that Airflow can read them.
 *
 *   connection  {"conn_type": "...", "host": "...", "port": 5432, "extra": {...}, ...}   only the eight fields
 *   variable    {"value": "..."}                                                        always text
 *
 * Every provider reads these in the same way, except for a port of 0: from 4.7.2 on it counts as no port.
 */
import { type Json, type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { type Connection, type ConnectionField, type JsonObject, normalizeConnType } from './connection.ts'

/** Empty fields are left out: an absent field and an empty one mean the same to every hook. */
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

/** Whether the field has a value. A port of 0 is one. */
function isFilled(field: [string, Json | undefined]): field is [string, Json] {
  const [, value] = field
  if (value === undefined || value === null || value === '') return false
  return typeof value !== 'object' || Object.keys(value).length > 0
}
