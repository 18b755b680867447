/**
 * Hashes values for the audit log. Every string that could be a secret is replaced with `hmac-sha256:` and its HMAC
 * under the device's salt. An operator can check a known value with `sys/audit-hash`, but no one can read a value from
 * the log.
 *
 * As in Vault, object keys, numbers, booleans and nulls stay in plaintext.
 */
import { setImmediate as turn } from 'node:timers/promises'
import { LRUCache } from 'lru-cache'
import { HmacKey } from '../../base/sensitive/hmac.ts'
import { ExactNumber, type JsonObject, type JsonValue, RawJson, stringifyJson } from '../../base/json/index.ts'

export interface Hasher {
  /** Returns the hash of a string, as `hmac-sha256:<64 hex>`. */
  text(value: string): string
  /** Serializes a JSON value with its strings hashed. */
  json(value: JsonValue): string
  /**
   * Hashes the large fields of `documents` in advance, so that a later call to `json` does not block. Yields to the
   * event loop while it works. Returns `undefined` if no field is large.
   */
  prepare(...documents: readonly (JsonObject | undefined)[]): Promise<void> | undefined
}

/**
 * The number of hashes to cache for short strings, which repeat often (times, names, ""). The limit is a count rather
 * than a size, because every cached string is short.
 */
const HASH_CACHE_SIZE = 4096
const MAX_CACHED_LENGTH = 64

/**
 * A field of a JSON document counts as large if it contains at least this many values. Hashing them takes a millisecond
 * or two.
 */
const LARGE_VALUE_COUNT = 500
/** The approximate length, in characters, of a JSON document that contains `LARGE_VALUE_COUNT` values. */
const LARGE_TEXT_LENGTH = 16_384

export function createHasher(salt: Buffer): Hasher {
  const hmacKey = new HmacKey(salt)
  const short = new LRUCache<string, string>({ max: HASH_CACHE_SIZE })
  // Maps an object to its hashed JSON. This is safe only for objects that never change: documents from the engines'
  // caches, and the large fields that `prepare` has hashed.
  const known = new WeakMap<object, string>()

  function text(value: string): string {
    if (value.length > MAX_CACHED_LENGTH) return hmac(value)
    const known = short.get(value)
    if (known !== undefined) return known
    const hashed = hmac(value)
    short.set(value, hashed)
    return hashed
  }

  function hmac(value: string): string {
    return `hmac-sha256:${hmacKey.of(value, 'hex')}`
  }

  function json(value: JsonValue): string {
    if (value === null) return 'null'
    if (typeof value === 'string') return `"${text(value)}"`
    if (typeof value === 'number' || typeof value === 'boolean') return String(value)
    if (value instanceof ExactNumber) return value.text
    const hashed = known.get(value)
    if (hashed !== undefined) return hashed
    if (Array.isArray(value)) return `[${value.map(json).join(',')}]`
    return value instanceof RawJson ? remember(value, json(value.value())) : object(value)
  }

  function remember(value: object, hashed: string): string {
    known.set(value, hashed)
    return hashed
  }

  function object(value: JsonObject): string {
    // `join` returns a flat string. A cached chain of concatenations would be traversed again for every line.
    const members = Object.keys(value).map((key) => `${stringifyJson(key)}:${json(value[key] ?? null)}`)
    return `{${members.join(',')}}`
  }

  function prepare(...documents: readonly (JsonObject | undefined)[]): Promise<void> | undefined {
    const long: JsonValue[] = []
    for (const data of documents) {
      for (const name in data) {
        const value = data[name] ?? null
        if (isLong(value)) long.push(value)
      }
    }
    return long.length === 0 ? undefined : prepareAll(long)
  }

  function isLong(value: JsonValue): boolean {
    return (
      typeof value === 'object' && value !== null && !known.has(value) && remainingBudget(LARGE_VALUE_COUNT, value) <= 0
    )
  }

  async function prepareAll(long: readonly JsonValue[]): Promise<void> {
    let hashed = 0
    const container = async (value: JsonObject | JsonValue[]): Promise<string> => {
      const isArray = Array.isArray(value)
      let out = ''
      for (const [name, member] of Object.entries(value)) {
        if (out !== '') out += ','
        if (!isArray) out += `${JSON.stringify(name)}:`
        out += isContainer(member) ? await container(member) : once(member)
        hashed += 1
        if (hashed % LARGE_VALUE_COUNT === 0) await turn()
      }
      return isArray ? `[${out}]` : `{${out}}`
    }
    for (const value of long) {
      const inner = value instanceof RawJson ? value.value() : value
      remember(value as object, isContainer(inner) ? await container(inner) : json(inner))
    }
  }

  /**
   * Hashes a value without caching the hash. Caching the many values of a large document would evict the frequently
   * used hashes.
   */
  function once(value: JsonValue): string {
    return typeof value === 'string' ? `"${hmac(value)}"` : json(value)
  }

  return { text, json, prepare }
}

function isContainer(value: JsonValue): value is JsonObject | JsonValue[] {
  return typeof value === 'object' && value !== null && !(value instanceof ExactNumber) && !(value instanceof RawJson)
}

/**
 * Measures a JSON value against a size budget. Subtracts 1 from the budget `left` for each leaf value, and returns the
 * remainder. Stops early when the budget runs out.
 */
function remainingBudget(left: number, value: JsonValue): number {
  if (value instanceof RawJson) return value.text.length > LARGE_TEXT_LENGTH ? 0 : left - 1
  if (!isContainer(value)) return left - 1
  if (Array.isArray(value)) {
    if (value.length >= left) return 0
    return value.reduce(remainingBudget, left)
  }
  let rest = left
  for (const name in value) {
    rest = remainingBudget(rest, value[name] ?? null)
    if (rest <= 0) break
  }
  return rest
}
