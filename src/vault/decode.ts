/**
 * Provides type-checked access to responses, as in `body.at('data').at('version').count()`. Each `Field` tracks its
 * path within the response.
 *
 * Invariant: a value of an unexpected type throws a 'vault-malformed-answer' VaultError that includes the field's path
 * (`data.metadata.version`) and its actual type, but never its value.
 */
import type { Json } from '../base/sensitive/index.ts'
import { type VaultCall, VaultError } from './errors.ts'

export type JsonRecord = Readonly<Record<string, Json>>

export class Field {
  readonly #value: Json | undefined
  readonly #name: string
  readonly #call: VaultCall

  constructor(value: Json | undefined, call: VaultCall, name = '') {
    this.#value = value
    this.#call = call
    this.#name = name
  }

  /** Returns a property of this field. Throws if the field is not an object. */
  at(key: string): Field {
    const record = this.record()
    const name = this.#name === '' ? key : `${this.#name}.${key}`
    return new Field(Object.hasOwn(record, key) ? record[key] : undefined, this.#call, name)
  }

  /** Returns this field, or undefined if it is missing or null. */
  optional(): Field | undefined {
    return this.#value === undefined || this.#value === null ? undefined : this
  }

  record(): JsonRecord {
    return isRecord(this.#value) ? this.#value : this.refuse('an object')
  }

  string(): string {
    return typeof this.#value === 'string' ? this.#value : this.refuse('a string')
  }

  boolean(): boolean {
    return typeof this.#value === 'boolean' ? this.#value : this.refuse('true or false')
  }

  /** Returns the value as a non-negative safe integer. */
  count(): number {
    const value = this.#value
    return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0
      ? value
      : this.refuse('a non-negative integer')
  }

  items(): Field[] {
    const value = this.#value
    if (!isArray(value)) return this.refuse('an array')
    return value.map((item, index) => new Field(item, this.#call, `${this.#name}.${index}`))
  }

  strings(): string[] {
    return this.items().map((item) => item.string())
  }

  /** Returns the value as an object of strings. A null or missing value becomes an empty object. */
  stringMap(): Readonly<Record<string, string>> {
    if (this.optional() === undefined) return {}
    const record = this.record()
    for (const key of Object.keys(record)) if (typeof record[key] !== 'string') this.at(key).refuse('a string')
    return record as Readonly<Record<string, string>>
  }

  /** Parses an RFC 3339 timestamp into Unix ms. */
  time(): number {
    const text = this.string()
    const ms = /^\d{4}-\d\d-\d\dT/.test(text) ? Date.parse(text) : Number.NaN
    return Number.isNaN(ms) ? this.refuse('a timestamp such as 2026-01-31T12:00:00Z') : ms
  }

  /** Throws the error for an unexpected value. Callers can also use this for their own checks. */
  refuse(expected: string): never {
    const { method, path, address } = this.#call
    const field = this.#name === '' ? 'the body' : `field ${this.#name}`
    const found = describe(this.#value)
    const message = `${method} ${path}: unexpected response from ${address}: ${field} should be ${expected} but is ${found}; check that the address points to Vault and that the mount has the right type`
    // A write may have succeeded despite an unexpected response, for example if a KV v1 mount accepted a KV v2 body.
    const effect = method === 'GET' || method === 'LIST' ? 'none' : 'unknown'
    throw new VaultError('vault-malformed-answer', message, this.#call, { effect })
  }
}

function isRecord(value: Json | undefined): value is JsonRecord {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

function isArray(value: Json | undefined): value is readonly Json[] {
  return Array.isArray(value)
}

function describe(value: Json | undefined): string {
  if (value === undefined) return 'missing'
  if (value === null) return 'null'
  if (isArray(value)) return 'an array'
  return typeof value === 'object' ? 'an object' : `a ${typeof value}`
}
