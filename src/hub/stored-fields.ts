/** Extracts an entry's fields by dotted name, regardless of the form in which Vault stores the entry. */
import { isJsonObject, type JsonObject, parseJsonText } from '../airflow/index.ts'
import { type Json, parseExactJson, type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { readUri } from './connection-uri.ts'
import { assembleData, flattenData } from './entry-data.ts'
import type { DeclaredEntry } from './hub.ts'

/**
 * Returns the entry's fields by dotted name, such as `extra.region`. If a connection is stored as a URI, the URI is
 * split into fields. If `extra` is stored as a JSON string, that string is also split into fields.
 */
export function fieldsOf(
  { kind, id }: Pick<DeclaredEntry, 'kind' | 'id'>,
  data: Sensitive<JsonObject>,
): ReadonlyMap<string, Sensitive<Json>> {
  if (kind !== 'connection') return flattenData(kind, data)
  const { conn_uri: first, uri: second, ...rest } = data.reveal()
  const uri = first ?? second
  const isOnlyUri = typeof uri === 'string' && Object.keys(rest).every((key) => key === 'description')
  const reading = isOnlyUri ? readUri(id, sensitive(uri)) : undefined
  const record =
    reading?.kind === 'fields' ? { ...rest, ...assembleData(kind, reading.fields).reveal() } : data.reveal()
  const extra = typeof record['extra'] === 'string' ? objectIn(record['extra']) : undefined
  return flattenData(kind, sensitive(extra === undefined ? record : { ...record, extra }))
}

/** Parses a string as a JSON object, preserving numbers exactly as written. Returns undefined for anything else. */
export function objectIn(text: string): JsonObject | undefined {
  return isJsonObject(parseJsonText(text)?.value) ? (parseExactJson(text) as JsonObject) : undefined
}

export function textOf(value: Sensitive<Json>): Sensitive<string> {
  return value.map((clear) => (typeof clear === 'string' ? clear : JSON.stringify(clear)))
}
