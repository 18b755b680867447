/**
 * The extra operations of a physical storage backend: freezing the contents at a point in time, and replacing all
 * contents. LMDB and memory storage support these operations. A storage view, which only wraps another storage, does
 * not.
 */
import type { Storage } from './storage.ts'

export interface StoredEntry {
  readonly key: string
  readonly value: Uint8Array
}

/** A point-in-time view of a store. Later commits do not affect it. */
export interface FrozenStore {
  /**
   * Yields all entries in key byte order, in batches of about 1 MiB. Can be called repeatedly. The values belong to the
   * storage and must not be modified.
   * @throws {StoreError} `store-replaced` if the storage has been replaced or closed
   */
  batches(): Iterable<readonly StoredEntry[]>
  /** Releases the view, so that the storage can free old data. Safe to call more than once. */
  close(): void
}

/** New contents for a store, kept separate from the current contents until they are installed. */
export interface Replacement {
  /** Adds entries. Keys must be in ascending order across all calls. @throws {StoreError} */
  add(entries: readonly StoredEntry[]): Promise<void>
  get(key: string): Uint8Array | undefined
  /**
   * Replaces the store's contents once pending writes have finished. The swap is atomic, even if the process crashes.
   * Operations that start during the swap fail with `store-replaced`. So does any later use of an older `FrozenStore`.
   * The caller must discard all state derived from the old contents.
   */
  install(): Promise<void>
  /** Discards the replacement without installing it. */
  discard(): Promise<void>
}

export interface PhysicalStorage extends Storage {
  freeze(): FrozenStore
  /**
   * Starts preparing new contents for the store. Only one replacement can be active at a time.
   * @throws {StoreError}
   */
  prepareReplacement(): Replacement
}

const BATCH_BYTES = 1024 * 1024

/** Lazily groups `entries` into batches of about `BATCH_BYTES`. */
export function* inBatches(entries: Iterable<StoredEntry>): Generator<readonly StoredEntry[]> {
  let batch: StoredEntry[] = []
  let bytes = 0
  for (const entry of entries) {
    batch.push(entry)
    bytes += entry.key.length + entry.value.length
    if (bytes < BATCH_BYTES) continue
    yield batch
    batch = []
    bytes = 0
  }
  if (batch.length > 0) yield batch
}
