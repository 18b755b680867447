/**
 * Parses JSON within limits, and keeps the text of numbers.
 *
 * Invariant: a document with too many values is rejected before they are allocated (security statement S9). Errors
 * never quote the input (S10).
 */
import { byteLength } from './byte-length.ts'
import {
  DEFAULT_JSON_LIMITS,
  ExactNumber,
  JsonLimitError,
  type JsonLimits,
  JsonSyntaxError,
  type JsonValue,
} from './json.ts'

/** @throws {JsonSyntaxError} @throws {JsonLimitError} */
export function parseJson(text: string, limits: JsonLimits = DEFAULT_JSON_LIMITS): JsonValue {
  checkStructure(text, limits)
  try {
    return JSON.parse(text, (key, value: JsonValue, { source = '' }) => {
      checkString(key, limits)
      if (typeof value === 'string') checkString(value, limits)
      if (typeof value === 'number') {
        check('numberLength', source.length, limits)
        return String(value) === source ? value : new ExactNumber(source)
      }
      if (typeof value === 'object' && value !== null && !Array.isArray(value)) Object.setPrototypeOf(value, null)
      return value
    }) as JsonValue
  } catch (error) {
    // The native error quotes the input, so it is not even kept as the cause.
    throw error instanceof SyntaxError ? new JsonSyntaxError('invalid JSON') : error
  }
}

/** Counts the containers and their members. Checking the syntax is left to `JSON.parse`. */
function checkStructure(text: string, limits: JsonLimits): void {
  const open: { readonly limit: keyof JsonLimits; members: number }[] = []
  let values = 1
  let expectsMember = false
  for (let at = 0; at < text.length; at += 1) {
    const sign = text[at]
    if (sign === ' ' || sign === '\n' || sign === '\r' || sign === '\t') continue
    const container = open.at(-1)
    if (sign === '}' || sign === ']') open.pop()
    else if (expectsMember && container !== undefined) {
      check('values', (values += 1), limits)
      check(container.limit, (container.members += 1), limits)
    }
    if (sign === '"') at = closingQuote(text, at)
    if (sign === '{' || sign === '[') {
      open.push({ limit: sign === '{' ? 'objectEntries' : 'arrayElements', members: 0 })
      check('depth', open.length, limits)
    }
    expectsMember = sign === '{' || sign === '[' || sign === ','
  }
}

function closingQuote(text: string, opening: number): number {
  let at = opening + 1
  while (at < text.length && text[at] !== '"') at += text[at] === '\\' ? 2 : 1
  return at
}

function checkString(text: string, limits: JsonLimits): void {
  // A UTF-16 code unit takes at most three bytes in UTF-8, so short strings do not need to be measured.
  if (text.length * 3 > limits.stringBytes) check('stringBytes', byteLength(text), limits)
}

const LIMIT_NAMES: Readonly<Record<keyof JsonLimits, string>> = {
  depth: 'depth',
  stringBytes: 'string length',
  numberLength: 'number length',
  objectEntries: 'object entry count',
  arrayElements: 'array element count',
  values: 'number of values',
}

function check(limit: keyof JsonLimits, actual: number, limits: JsonLimits): void {
  if (actual > limits[limit])
    throw new JsonLimitError(limit, `exceeded maximum ${LIMIT_NAMES[limit]} of ${limits[limit]}`)
}
