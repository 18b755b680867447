/** Stores KV version 1 secrets and caches recent reads. See `unversioned.ts` for the storage layout. */
import { LRUCache } from 'lru-cache'
import { type JsonObject, parseJson } from '../../../base/json/index.ts'
import type { MarkedEntries, Storage } from '../../storage/index.ts'
import { secretEntries } from './unversioned.ts'

/** Cache size per mount, in bytes. A parsed secret's size is estimated from the length of its JSON. */
const CACHE_BYTES = 16 * 1024 * 1024

interface Cached {
  readonly data: JsonObject
  readonly weight: number
}

export class SecretStore {
  readonly #storage: Storage
  readonly #entries: MarkedEntries
  readonly #underWay = new Set<Promise<void>>()
  readonly #cache = new LRUCache<string, Cached>({ maxSize: CACHE_BYTES, sizeCalculation: ({ weight }) => weight })

  constructor(storage: Storage, now: () => number) {
    this.#storage = storage
    this.#entries = secretEntries(storage, now)
  }

  has(path: string): boolean {
    return this.#cache.has(path) || this.#entries.has(path)
  }

  /** Returns a secret. The object is shared with the cache and must not be modified. @throws {MarkedEntryError} */
  find(path: string): JsonObject | undefined {
    const known = this.#cache.get(path)
    if (known !== undefined) return known.data
    const bytes = this.#entries.get(path)
    if (bytes === undefined) return undefined
    const text = bytes.toString('utf8')
    const data = Object.freeze(parseJson(text) as JsonObject)
    this.#cache.set(path, { data, weight: 500 + text.length * 6 })
    return data
  }

  /** Lists the names directly under a folder, sorted. `folder` must be empty or end in `/`. */
  list(folder: string): Promise<string[]> {
    return this.#entries.list(folder)
  }

  put(path: string, document: string): Promise<void> {
    return this.#forgetting(path, this.#entries.put(path, Buffer.from(document)))
  }

  remove(path: string): Promise<void> {
    return this.#forgetting(path, this.#storage.commit(this.#entries.removal(path)))
  }

  /** Resolves when all in-flight writes have finished. */
  async settled(): Promise<void> {
    await Promise.allSettled(this.#underWay)
  }

  /**
   * Waits for a commit and then evicts the path from the cache, because a read during the commit may have cached the
   * old value.
   */
  async #forgetting(path: string, commit: Promise<void>): Promise<void> {
    this.#underWay.add(commit)
    try {
      await commit
    } finally {
      this.#underWay.delete(commit)
      this.#cache.delete(path)
    }
  }
}
