/** Parses the query string into request data and the `list` and `scan` flags, which select the operation. */
import type { JsonObject, JsonValue } from '../../base/json/json.ts'

export type Query =
  | { readonly kind: 'query'; readonly data: JsonObject; readonly verb: 'LIST' | 'SCAN' | undefined }
  | { readonly kind: 'refused' }

const TRUE = new Set(['1', 't', 'T', 'TRUE', 'true', 'True'])
const FALSE = new Set(['0', 'f', 'F', 'FALSE', 'false', 'False'])

/**
 * Parses a query string, given without the leading `?`. A repeated name becomes a list. `list` and `scan` are removed
 * from the data.
 */
export function parseQuery(search: string): Query {
  const data = Object.create(null) as JsonObject
  const switches = { list: false, scan: false }
  for (const [name, value] of new URLSearchParams(search)) {
    if (name === 'list' || name === 'scan') {
      if (!TRUE.has(value) && !FALSE.has(value)) return { kind: 'refused' }
      switches[name] = TRUE.has(value)
      continue
    }
    const before: JsonValue | undefined = data[name]
    if (before === undefined) data[name] = value
    else if (Array.isArray(before)) before.push(value)
    else data[name] = [before, value]
  }
  const { list, scan } = switches
  if (list && scan) return { kind: 'refused' }
  return { kind: 'query', data, verb: list ? 'LIST' : scan ? 'SCAN' : undefined }
}
