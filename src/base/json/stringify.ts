import { ExactNumber, type JsonValue, RawJson } from './json.ts'

/** Like `JSON.stringify`, but faster for a response with a stored document, whose text it copies. */
export function stringifyJson(value: JsonValue): string {
  if (value instanceof RawJson || value instanceof ExactNumber) return value.text
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return JSON.stringify(value)
  const members = Object.keys(value).map((key) => `${JSON.stringify(key)}:${stringifyJson(value[key] ?? null)}`)
  return `{${members.join(',')}}`
}
