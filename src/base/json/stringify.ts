/**
 * Serialises JSON values without whitespace.
 *
 * The implementation is recursive, and relies on the parser's depth limit to avoid a stack overflow.
 */
import { ExactNumber, type JsonObject, type JsonValue, RawJson } from './json.ts'

/** `JSON.stringify` is faster for strings longer than this. */
const MAX_SCANNED_LENGTH = 40
/** If an array of strings has more items than this, it is faster to serialise with `JSON.stringify`. */
const LONG_ARRAY_LENGTH = 64

/** @throws {RangeError} for NaN and Infinity, which JSON cannot represent. `parseJson` never returns these values. */
export function stringifyJson(value: JsonValue): string {
  if (typeof value === 'string') return quoted(value)
  if (typeof value === 'number') return numberText(value)
  if (typeof value === 'boolean') return value ? 'true' : 'false'
  if (value === null) return 'null'
  if (value instanceof RawJson || value instanceof ExactNumber) return value.text
  return Array.isArray(value) ? arrayText(value) : objectText(value)
}

function numberText(value: number): string {
  if (!Number.isFinite(value)) throw new RangeError('cannot represent NaN or Infinity in JSON')
  return String(value)
}

function arrayText(array: readonly JsonValue[]): string {
  if (array.length > LONG_ARRAY_LENGTH && array.every((value) => typeof value === 'string'))
    return JSON.stringify(array)
  let out = '['
  for (const value of array) out += (out.length > 1 ? ',' : '') + stringifyJson(value)
  return `${out}]`
}

function objectText(object: JsonObject): string {
  let out = '{'
  let separator = ''
  for (const key of Object.keys(object)) {
    out += `${separator}${quoted(key)}:${stringifyJson(object[key] ?? null)}`
    separator = ','
  }
  return `${out}}`
}

/**
 * Quotes a string. Short strings that need no escaping take a fast path. All others go through `JSON.stringify`, which
 * escapes control characters and lone surrogates.
 */
function quoted(text: string): string {
  if (text.length > MAX_SCANNED_LENGTH) return JSON.stringify(text)
  for (let at = 0; at < text.length; at += 1) {
    const code = text.charCodeAt(at)
    if (code < 0x20 || code === 0x22 || code === 0x5c || code >= 0xd800) return JSON.stringify(text)
  }
  return `"${text}"`
}
