/**
 * Reads and writes JSON without changing its numbers. JavaScript would reformat `1.0`, `1e3` or `12345678901234567890`,
 * which affects Airflow tasks because Python distinguishes `1.0` from `1`.
 *
 * `parseExactJson` returns such numbers as `ExactNumber` objects, which `JSON.stringify` writes as they were read. Most
 * code never sees these objects, so the `Json` type leaves them out.
 */
import { DEFAULT_JSON_LIMITS, ExactNumber, parseJson } from '../json/index.ts'

const UNLIMITED = Number.POSITIVE_INFINITY
/**
 * Limit only the nesting depth, which protects the recursive serialiser from a stack overflow. Callers have already
 * limited the size of the input.
 */
const LIMITS = {
  depth: DEFAULT_JSON_LIMITS.depth,
  stringBytes: UNLIMITED,
  numberLength: UNLIMITED,
  objectEntries: UNLIMITED,
  arrayElements: UNLIMITED,
  values: UNLIMITED,
}

/** @throws JsonSyntaxError, JsonLimitError */
export function parseExactJson(text: string): Json {
  return parseJson(text, LIMITS) as Json
}

/** Converts each `ExactNumber` to a JavaScript number, which may round it. */
export function withPlainNumbers(value: Json): Json {
  return JSON.parse(JSON.stringify(value)) as Json
}

/** Returns the original text of an `ExactNumber`, or undefined for any other value, including a plain number. */
export function exactNumberText(value: unknown): string | undefined {
  return value instanceof ExactNumber ? value.text : undefined
}

/**
 * Normalises a number so that equal numbers have the same text: `1.50` becomes `1.5`, and `1.0` becomes `1`. Large
 * integers keep all of their digits.
 */
function canonicalNumber(text: string): string {
  const value = Number(text)
  const isRounded = !Number.isFinite(value) || (/^-?\d+$/.test(text) && !Number.isSafeInteger(value))
  return isRounded ? text : JSON.stringify(value)
}

export type Json = null | boolean | number | string | readonly Json[] | { readonly [key: string]: Json }

/** Serialises a value with its object keys sorted by code unit, so that equal values produce the same string. */
export function canonicalJson(value: Json): string {
  const number = exactNumberText(value)
  if (number !== undefined) return canonicalNumber(number)
  if (Array.isArray(value)) return `[${value.map(canonicalJson).join(',')}]`
  if (value !== null && typeof value === 'object') {
    const entries = Object.entries(value as { readonly [key: string]: Json })
    entries.sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0))
    return `{${entries.map(([key, item]) => `${JSON.stringify(key)}:${canonicalJson(item)}`).join(',')}}`
  }
  return JSON.stringify(value)
}

/** Checks whether two values are equal, ignoring key order. The comparison is not constant-time. */
export function isSameJson(a: Json | undefined, b: Json | undefined): boolean {
  return a === undefined || b === undefined ? a === b : canonicalJson(a) === canonicalJson(b)
}
