/**
 * JSON for the embedded server: numbers keep their original text, limits are enforced, and keys cannot
 * pollute a prototype.
 *
 * Invariant: `stringifyJson(parseJson(text))` equals `text`, so a client gets back `1.10` and `12345678901234567890`
 * exactly as it wrote them. The only exceptions are whitespace, escapes, duplicate keys (the last one wins) and integer
 * keys, which move to the front in ascending order as in any JavaScript object.
 *
 * This file defines the types. `parse.ts` and `stringify.ts` contain the implementation.
 */

/**
 * A number that keeps its original text, because converting it to a JavaScript number would change it (`1.10`, `1e3`,
 * `12345678901234567890`).
 */
export class ExactNumber {
  readonly text: string
  constructor(text: string) {
    this.text = text
  }
  toJSON(): unknown {
    return JSON.rawJSON(this.text)
  }
}

/** Parsed objects have no prototype, so `__proto__` and `constructor` are ordinary keys (security statement S55). */
export interface JsonObject {
  [key: string]: JsonValue
}
export type JsonValue = null | boolean | string | number | ExactNumber | RawJson | JsonValue[] | JsonObject

/**
 * Unparsed JSON text. `stringifyJson` outputs it verbatim, so a stored document reaches the client unchanged. To
 * inspect the contents, as the audit log does, call `value()`. That method parses the text once and caches the result.
 */
export class RawJson {
  readonly text: string
  #parse: (text: string) => JsonValue
  #value: JsonValue | undefined
  constructor(text: string, parse: (text: string) => JsonValue) {
    this.text = text
    this.#parse = parse
  }
  value(): JsonValue {
    this.#value ??= this.#parse(this.text)
    return this.#value
  }
  toJSON(): unknown {
    return this.value()
  }
}

/**
 * The parser's limits: those of Vault 1.20 and later, plus a cap on the total number of values.
 */
export interface JsonLimits {
  /** The maximum nesting depth of objects and arrays. Default 300. */
  readonly depth: number
  /** The maximum size of a string or key, in UTF-8 bytes. Default 1 MiB. */
  readonly stringBytes: number
  /** The maximum number of characters in a number. Default 1,000. */
  readonly numberLength: number
  /** The maximum number of entries in an object. Default 10,000. */
  readonly objectEntries: number
  /** The maximum number of elements in an array. Default 10,000. */
  readonly arrayElements: number
  /** The maximum number of values in the whole document. Default 100,000. */
  readonly values: number
}

export const DEFAULT_JSON_LIMITS: JsonLimits = {
  depth: 300,
  stringBytes: 1_048_576,
  numberLength: 1000,
  objectEntries: 10_000,
  arrayElements: 10_000,
  values: 100_000,
}

/** Thrown for invalid JSON. The message never quotes the input (security statement S10). */
export class JsonSyntaxError extends Error {
  readonly code = 'json-syntax'
}

/** Thrown when the input exceeds one of the `JsonLimits`. */
export class JsonLimitError extends Error {
  readonly code = 'json-limit'
  readonly limit: keyof JsonLimits
  constructor(limit: keyof JsonLimits, message: string) {
    super(message)
    this.limit = limit
  }
}
