/**
 * Stores KV version 2 keys and their documents (the JSON data of each version), with a cache of recent reads and
 * writes.
 *
 * Invariant: a `KeyState` is immutable and describes only committed data. Each change is one atomic commit, and is
 * visible to the next read. The commit covers the value, the metadata, the revision marker and any pruned versions. A
 * failed commit changes nothing.
 *
 * Every read of a cached document returns the same `RawJson` object, so the audit log hashes the document only once.
 *
 * This class does no locking: `engine.ts` runs one change per key at a time.
 */
import { LRUCache } from 'lru-cache'
import { parseJson, RawJson } from '../../../base/json/index.ts'
import { listInSlices, type Page, pageOf, type Storage, type Write } from '../../storage/index.ts'
import {
  decodeMark,
  decodeMetadata,
  decodeValue,
  encodeMark,
  encodeMetadata,
  encodeValue,
  KvStorageError,
  markKey,
  metaKey,
  valueKey,
} from './codec.ts'
import { type KeyMetadata, storedVersions, type Transition } from './versions.ts'
import { isKeyPath } from '../../logical/index.ts'

export interface KeyState {
  readonly meta: KeyMetadata
  /**
   * The cached JSON data of the secret's versions, by version number. A version is added when it is read or written.
   */
  readonly documents: ReadonlyMap<number, RawJson>
}

interface Opened {
  readonly state: KeyState
  /** `undefined` if no version was requested. */
  readonly document: RawJson | undefined
}

/** Returns the number of the version to load, or `undefined` to load only the metadata. */
type PickVersion = (meta: KeyMetadata) => number | undefined

/** Cache size per mount, in bytes as estimated by `estimateKeyStateBytes`. */
const CACHE_BYTES = 48 * 1024 * 1024
/**
 * How many "not found" results to cache. Creating a secret looks up the missing path twice: once for the policy check
 * and once for check-and-set.
 */
const ABSENT_PATHS = 1024

export class KeyStore {
  readonly #storage: Storage
  readonly #states = new LRUCache<string, KeyState>({ maxSize: CACHE_BYTES, sizeCalculation: estimateKeyStateBytes })
  readonly #absent = new LRUCache<string, true>({ max: ABSENT_PATHS })
  /** The names of the folder that is being listed in pages. Dropped when a key is created or removed. */
  #paged: { readonly folder: string; readonly names: Promise<string[]> } | undefined

  constructor(storage: Storage) {
    this.#storage = storage
  }

  /** @throws {KvStorageError} */
  find(path: string): KeyState | undefined {
    const known = this.#states.get(path)
    if (known !== undefined) return known
    return isKeyPath(path) && !this.#absent.has(path) ? this.#load(path) : undefined
  }

  /**
   * Like `find`, for a scan of many keys. Once the cache is full, the scan does not evict what clients are reading.
   * @throws {KvStorageError}
   */
  peek(path: string): KeyMetadata | undefined {
    if (this.#states.calculatedSize < CACHE_BYTES * 0.9) return this.find(path)?.meta
    return this.#states.peek(path)?.meta ?? (isKeyPath(path) ? this.#checkedMetadata(path) : undefined)
  }

  /**
   * Loads a secret's metadata and the data of one version. `pick` selects the version.
   * @throws {KvStorageError}
   */
  open(path: string, pick: PickVersion): Opened | undefined {
    const known = this.find(path)
    if (known === undefined) return undefined
    const opened = this.#withDocument(path, known, pick)
    if (opened !== undefined) return opened
    // A recent commit may have pruned this version, leaving the cached metadata stale. Reload the metadata and retry.
    this.#states.delete(path)
    const fresh = this.find(path)
    if (fresh === undefined) return undefined
    const again = this.#withDocument(path, fresh, pick)
    if (again === undefined) throw inconsistentKeyError(path)
    return again
  }

  /** Lists the names directly under a folder, sorted. `folder` must be empty or end in `/`. */
  list(folder: string): Promise<string[]> {
    return listInSlices(this.#storage, metaKey(folder))
  }

  /**
   * Returns one page of `list`. Names are stored encrypted and unsorted, so any page needs all names of the folder. They
   * are kept for the following pages.
   */
  async page(folder: string, page: Page): Promise<string[]> {
    const kept = page.after !== '' && this.#paged?.folder === folder ? this.#paged : undefined
    const paged = kept ?? { folder, names: this.list(folder) }
    if (page.limit > 0) this.#paged = paged
    let names: string[] = []
    try {
      names = pageOf(await paged.names, page)
      return names
    } finally {
      if (this.#paged === paged && names.length !== page.limit) this.#paged = undefined
    }
  }

  /**
   * Commits a change to a key and resolves once the commit is durable. If the change adds a version, `document` is that
   * version's value. The writes in `more` go into the same commit.
   */
  async change(
    path: string,
    { next, prune }: Transition,
    document?: string,
    more: readonly Write[] = [],
  ): Promise<void> {
    const writes: Write[] = [...more]
    if (document !== undefined) {
      const value = encodeValue(next.revision, document)
      writes.push({ kind: 'put', key: valueKey(path, next.currentVersion), value })
    }
    writes.push({ kind: 'put', key: metaKey(path), value: encodeMetadata(next) })
    writes.push({ kind: 'put', key: markKey(path), value: encodeMark(next.revision) })
    for (const version of prune) writes.push({ kind: 'delete', key: valueKey(path, version) })
    await this.#commit(path, writes, !this.#states.has(path))

    // A new version evicts the older ones from the cache, because they are rarely read again.
    const documents = new Map(document === undefined ? this.#states.peek(path)?.documents : undefined)
    for (const version of prune) documents.delete(version)
    if (document !== undefined) documents.set(next.currentVersion, new RawJson(document, parseJson))
    this.#states.set(path, { meta: next, documents })
  }

  /** Permanently deletes a key, its metadata and all its versions. */
  async remove(path: string, meta: KeyMetadata): Promise<void> {
    const keys = [metaKey(path), markKey(path), ...storedVersions(meta).map((version) => valueKey(path, version))]
    await this.#commit(
      path,
      keys.map((key) => ({ kind: 'delete', key })),
      true,
    )
    this.#states.delete(path)
  }

  async #commit(path: string, writes: readonly Write[], mayChangeNames: boolean): Promise<void> {
    try {
      await this.#storage.commit(writes)
    } catch (error) {
      this.#states.delete(path)
      throw error
    } finally {
      this.#absent.delete(path)
      if (mayChangeNames) this.#paged = undefined
    }
  }

  #load(path: string): KeyState | undefined {
    const found = this.#checkedMetadata(path)
    if (found === undefined) {
      this.#absent.set(path, true)
      return undefined
    }
    const state: KeyState = { meta: found, documents: new Map() }
    this.#states.set(path, state)
    return state
  }

  #checkedMetadata(path: string): KeyMetadata | undefined {
    // The metadata and its revision marker are read separately, so a commit in between can make them disagree. Retry
    // once if they do.
    const found = this.#metadata(path) ?? this.#metadata(path)
    if (found === undefined) throw inconsistentKeyError(path)
    return found === 'absent' ? undefined : found
  }

  /**
   * Reads a key's metadata. Returns `undefined` if the revision in the metadata differs from the separately stored
   * revision marker.
   */
  #metadata(path: string): KeyMetadata | 'absent' | undefined {
    const bytes = this.#storage.get(metaKey(path))
    const mark = this.#storage.get(markKey(path))
    if (bytes === undefined && mark === undefined) return 'absent'
    if (bytes === undefined || mark === undefined) return undefined
    const meta = decodeMetadata(bytes)
    return meta.revision === decodeMark(mark) ? meta : undefined
  }

  /**
   * Loads the selected version's document. Returns `undefined` if the stored value is missing or does not match the
   * metadata.
   */
  #withDocument(path: string, state: KeyState, pick: PickVersion): Opened | undefined {
    const version = pick(state.meta)
    if (version === undefined) return { state, document: undefined }
    const known = state.documents.get(version)
    if (known !== undefined) return { state, document: known }
    const bytes = this.#storage.get(valueKey(path, version))
    const value = bytes === undefined ? undefined : decodeValue(bytes)
    if (value === undefined || value.revision !== state.meta.versions.get(version)?.revision) return undefined
    const document = new RawJson(value.document, parseJson)
    const fuller: KeyState = { meta: state.meta, documents: new Map(state.documents).set(version, document) }
    this.#states.set(path, fuller)
    return { state: fuller, document }
  }
}

function inconsistentKeyError(path: string): KvStorageError {
  const what = `the stored records of secret ${JSON.stringify(path)} are inconsistent`
  return new KvStorageError(`${what} (a record was lost or rolled back): restore the store from a backup`)
}

/**
 * Estimates the memory use of a cached secret. Each cached version counts in three forms: as JSON text, as parsed
 * values, and as hashes for the audit log.
 */
function estimateKeyStateBytes({ meta, documents }: KeyState): number {
  let bytes = 600 + meta.versions.size * 120 + (meta.customMetadata?.size ?? 0) * 200
  for (const { text } of documents.values()) bytes += 500 + text.length * 6
  return bytes
}
