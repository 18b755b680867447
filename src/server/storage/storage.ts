/**
 * The storage interface: a sorted map from string keys to bytes, with atomic, durable batch writes.
 *
 * Every layer uses this interface. An engine writes to its own prefix of the barrier (the encryption layer), and the
 * barrier writes to LMDB or memory. Each implementation must pass the test suite in `storage.case.ts`.
 *
 * Keys are `/`-separated, have no leading or trailing slash, and contain no empty, `.` or `..` segments. `checkKey`
 * enforces this even if higher layers have already checked (security statement S7).
 *
 * Reads are synchronous. Both backends read from memory or a memory map, so a promise would cost more than the read
 * itself.
 */
export type Write =
  | { readonly kind: 'put'; readonly key: string; readonly value: Uint8Array }
  | { readonly kind: 'delete'; readonly key: string }

export interface Storage {
  /**
   * Returns the value at `key`, or `undefined` if the key does not exist. The value is a copy, so the caller may keep
   * and modify it. If the value is corrupt, this method throws instead of reporting the key as missing.
   */
  get(key: string): Uint8Array | undefined

  /**
   * Returns the names directly under `prefix` (empty or ending in `/`), in byte order. Folder names end in `/`, and a
   * name that is both a key and a folder appears twice (`a`, `a/`). An unknown prefix returns an empty list.
   */
  list(prefix: string): string[]

  /** Counts the keys under `prefix` at any depth, without reading their values. */
  count(prefix: string): number

  /**
   * Yields the same names as `list`, in no guaranteed order. `most` is the maximum batch size. Each batch is read on
   * demand, and its cost does not depend on the total number of names.
   *
   * The storage may change between batches. A name that is added or removed in the meantime may or may not appear.
   * Every other name appears exactly once.
   */
  pieces(prefix: string, most: number): Iterable<readonly string[]>

  /**
   * Applies all writes atomically. Once the promise resolves, the writes are durable (fsync) and visible to `get` and
   * `list`. Until then, readers see either none or all of the batch. If the promise rejects, nothing was written.
   * Deleting a missing key is not an error. The values are copied before this call returns.
   */
  commit(writes: readonly Write[]): Promise<void>

  /** Waits for pending writes, then releases all resources. Any later call throws. */
  close(): Promise<void>
}

/** Thrown for an invalid storage key. The message includes the reason but not the key. */
export class StorageKeyError extends Error {
  readonly code = 'storage-key'
}

/**
 * The maximum key length in UTF-8 bytes, which is LMDB's limit with 4 KiB pages. The limit applies to every backend, so
 * tests that use in-memory storage also catch keys that are too long.
 */
export const MAX_KEY_LENGTH = 1978

/** Matches the first segment that is empty, `.` or `..`, and captures its dots. */
const BAD_SEGMENT = /(?:^|\/)(\.{0,2})(?:\/|$)/

/**
 * Validates a storage key. A valid key is well-formed Unicode without NUL, and has 1 to `MAX_KEY_LENGTH` bytes. It must
 * not start or end with a slash, and no segment may be empty, `.` or `..`.
 * @throws {StorageKeyError} if the key is invalid
 */
export function checkKey(key: string): void {
  if (key === '') throw new StorageKeyError('empty storage key')
  if (key.includes('\0')) throw new StorageKeyError('storage key contains a NUL character')
  // A lone surrogate would be stored as U+FFFD, so different keys could collide.
  if (!key.isWellFormed()) throw new StorageKeyError('storage key is not well-formed Unicode')
  if (key.length * 3 > MAX_KEY_LENGTH && Buffer.byteLength(key) > MAX_KEY_LENGTH) {
    throw new StorageKeyError(`storage key is longer than ${MAX_KEY_LENGTH} bytes`)
  }
  const dots = BAD_SEGMENT.exec(key)?.[1]
  if (dots === '') throw new StorageKeyError('storage key has an empty segment')
  if (dots !== undefined) throw new StorageKeyError('path cannot contain parent references')
}

/** @throws {StorageKeyError} unless the prefix is empty or a valid key followed by a slash */
export function checkPrefix(prefix: string): void {
  if (prefix === '') return
  if (!prefix.endsWith('/')) throw new StorageKeyError('storage prefix does not end in a slash')
  checkKey(prefix.slice(0, -1))
}

/**
 * Compares keys by their UTF-8 bytes, which is code point order. JavaScript's default order uses UTF-16 code units
 * instead.
 */
export function compareKeys(a: string, b: string): number {
  const length = Math.min(a.length, b.length)
  for (let at = 0; at < length; at += 1) {
    const left = a.charCodeAt(at)
    const right = b.charCodeAt(at)
    if (left !== right) return codePointRank(left) - codePointRank(right)
  }
  return a.length - b.length
}

/**
 * Sorts keys in place, in byte order. If there are no surrogates, the default sort gives the same order and is much
 * faster.
 */
export function sortKeys(keys: string[]): string[] {
  return keys.some((key) => /[\ud800-\udfff]/.test(key)) ? keys.sort(compareKeys) : keys.sort()
}

/** Ranks surrogates above all other code units, because they encode code points above U+FFFF. */
function codePointRank(unit: number): number {
  return unit >= 0xd800 && unit <= 0xdfff ? unit + 0x10000 : unit
}
