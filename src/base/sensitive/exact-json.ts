/**
 * Reads and writes JSON without changing its numbers. JavaScript would write `1.0`, `1e3` or `12345678901234567890`
 * differently, and tasks would notice: Python distinguishes `1.0` from `1`.
 *
 * Such a number becomes an `ExactNumber` object. The type `Json` does not mention it, because only callers that ask for
 * exact numbers get one.
 */
import { DEFAULT_JSON_LIMITS, ExactNumber, type JsonValue, parseJson, stringifyJson } from '../json/index.ts'

const UNLIMITED = Number.POSITIVE_INFINITY
/** Callers have already limited the size of the text. The depth is limited here, because writing is recursive. */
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

/** Writes JSON as JSON.stringify does, but an `ExactNumber` with its original text. */
export function exactJsonText(value: Json): string {
  return holdsExactNumber(value) ? stringifyJson(value as JsonValue) : JSON.stringify(value)
}

/** Returns the text of an `ExactNumber`; undefined for everything else, also for plain numbers. */
export function exactNumberText(value: unknown): string | undefined {
  return value instanceof ExactNumber ? value.text : undefined
}

/** Returns the same text for equal numbers: `1.5` for `1.50`, and `1` for `1.0`. An integer keeps all of its digits. */
function canonicalNumber(text: string): string {
  const value = Number(text)
  const isRounded = !Number.isFinite(value) || (/^-?\d+$/.test(text) && !Number.isSafeInteger(value))
  return isRounded ? text : JSON.stringify(value)
}

function holdsExactNumber(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return false
  return value instanceof ExactNumber || Object.values(value).some(holdsExactNumber)
}

export type Json = null | boolean | number | string | readonly Json[] | { readonly [key: string]: Json }

/** JSON text with object keys in code-unit order, so that equal values have equal text. */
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

/** Compares by content, whatever the order of keys. Not in constant time. */
export function isSameJson(a: Json | undefined, b: Json | undefined): boolean {
  return a === undefined || b === undefined ? a === b : canonicalJson(a) === canonicalJson(b)
}
