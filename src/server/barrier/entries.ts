/**
 * Cache of recently read or written entries, in plaintext.
 *
 * Invariant: the cache always matches the underlying storage. While a batch is being written, reads of its paths bypass
 * the cache. The storage applies each batch atomically, so a read never sees part of a batch.
 */
import { LRUCache } from 'lru-cache'

/**
 * The approximate size limit of this cache, in bytes. Secrets engines have their own caches of parsed entries. After a
 * miss there, a hit in this cache avoids decrypting the entry again.
 */
const CACHE_BYTES = 16 * 1024 * 1024
const MAX_BYTES = 1024 * 1024
const ENTRY_BYTES = 250

export class Entries {
  readonly #cache = new LRUCache<string, Uint8Array>({
    maxSize: CACHE_BYTES,
    maxEntrySize: MAX_BYTES,
    sizeCalculation: (value, path) => ENTRY_BYTES + value.length + path.length,
  })
  readonly #changing = new Map<string, Change>()

  get(path: string): Uint8Array | undefined {
    return this.#cache.get(path)
  }

  /** Caches a value that was just read from the underlying storage, unless a write to its path is in progress. */
  read(path: string, plain: Uint8Array): void {
    if (!this.#changing.has(path)) this.#cache.set(path, plain)
  }

  begin(batch: readonly Changed[]): void {
    for (const { path } of batch) {
      const other = this.#changing.get(path)
      if (other === undefined) this.#changing.set(path, { batches: 1, contended: false })
      else this.#changing.set(path, { batches: other.batches + 1, contended: true })
      this.#cache.delete(path)
    }
  }

  /**
   * Finishes a batch of writes. `written` is true if the batch was committed, and false if it failed and storage is
   * unchanged.
   */
  end(batch: readonly Changed[], written: boolean): void {
    for (const { path, plain } of batch) {
      const change = this.#changing.get(path)
      if (change !== undefined && change.batches > 1) {
        this.#changing.set(path, { ...change, batches: change.batches - 1 })
        continue
      }
      this.#changing.delete(path)
      // Do not cache the value if two batches wrote this path concurrently. Only the underlying storage knows which
      // write won.
      if (written && plain !== undefined && change?.contended === false) this.#cache.set(path, plain)
    }
  }

  forget(): void {
    this.#cache.clear()
  }
}

/** One write in a batch. `plain` is `undefined` for a delete. */
export interface Changed {
  readonly path: string
  readonly plain: Uint8Array | undefined
}

interface Change {
  /** Number of in-progress batches that include the path. */
  readonly batches: number
  /** True if two batches have written this path concurrently. Stays true until `batches` drops to 0. */
  readonly contended: boolean
}
