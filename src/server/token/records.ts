/**
 * Reads and writes stored tokens, with a bounded cache.
 *
 * Invariant: a token's record and its accessor, parent and expiry indexes change in one atomic commit. A token's
 * cubbyhole is deleted in the same commit as the token. The cache is updated after each commit, so it always matches
 * the store. This relies on commits being applied in the order in which they were requested.
 *
 * `token-store.ts` decides whether a token is still valid.
 */
import { LRUCache } from 'lru-cache'
import type { TokenEntry } from '../logical/logical.ts'
import { keysBelow } from '../storage/page.ts'
import type { Storage, Write } from '../storage/storage.ts'
import { namesInSlices } from '../storage/in-slices.ts'
import {
  accessorKey,
  childrenPrefix,
  decodeRecord,
  expiryKey,
  insertWrites,
  cubbyholePrefixOf,
  markWrite,
  putRecord,
  recordKey,
  removeWrites,
} from './record.ts'
import type { Salt } from './salt.ts'

/** The maximum number of decoded tokens to cache. */
const MAX_CACHED_TOKENS = 10_000
/**
 * The number of tokens removed per commit in a large removal. Each commit takes a few milliseconds, and other requests
 * run in between.
 */
const CHUNK = 50

export class TokenRecords {
  readonly #storage: Storage
  readonly #salt: Salt
  readonly #cache = new LRUCache<string, TokenEntry>({ max: MAX_CACHED_TOKENS })
  /** The tokens with a parent whose first commit is in progress. */
  readonly #newChildren = new Set<TokenEntry>()

  constructor(storage: Storage, salt: Salt) {
    this.#storage = storage
    this.#salt = salt
  }

  idOf(token: string): string {
    return this.#salt.name(token)
  }

  read(id: string): TokenEntry | undefined {
    return this.#cache.get(id) ?? this.#readStored(id)
  }

  #readStored(id: string): TokenEntry | undefined {
    const bytes = this.#storage.get(recordKey(id))
    if (bytes === undefined) return undefined
    const entry = decodeRecord(id, bytes)
    this.#cache.set(id, entry)
    return entry
  }

  /**
   * Returns a batch token's record. The record is cached so that the token does not have to be decrypted again. The
   * cache key is the token's salted HMAC, as it is for a service token.
   */
  readBatch(token: string, open: () => TokenEntry | undefined): TokenEntry | undefined {
    const name = this.idOf(token)
    const known = this.#cache.get(name)
    if (known !== undefined) return known.type === 'batch' ? known : undefined
    const entry = open()
    if (entry !== undefined) this.#cache.set(name, entry)
    return entry
  }

  findAccessor(accessor: string): TokenEntry | undefined {
    const id = this.#storage.get(accessorKey(this.#salt.name(accessor)))
    return id === undefined ? undefined : this.read(Buffer.from(id).toString('utf8'))
  }

  /**
   * Yields every stored token without filling the cache or blocking other requests. Tokens removed during the scan are
   * skipped.
   */
  async *all(): AsyncGenerator<TokenEntry> {
    for await (const id of namesInSlices(this.#storage, 'id/')) {
      const bytes = this.#storage.get(recordKey(id))
      if (bytes !== undefined) yield decodeRecord(id, bytes)
    }
  }

  children(id: string): string[] {
    return this.#storage.list(childrenPrefix(id))
  }

  /** Checks whether a token has children, including any that are still being stored. */
  hasChildren(id: string): boolean {
    for (const { parent } of this.#newChildren) if (parent === id) return true
    const [first] = this.#storage.pieces(childrenPrefix(id), 1)
    return first !== undefined
  }

  /** Stores a new token. The writes in `more` are part of the same commit. */
  async insert(entry: TokenEntry, more: readonly Write[]): Promise<void> {
    if (!entry.orphan) this.#newChildren.add(entry)
    try {
      await this.#storage.commit(insertWrites(entry, this.#salt.name(entry.accessor), more))
    } finally {
      this.#newChildren.delete(entry)
    }
    this.#cache.set(entry.id, entry)
  }

  /** Updates a stored token. The writes in `more` are part of the same commit. */
  async replace(before: TokenEntry, after: TokenEntry, more: readonly Write[] = []): Promise<void> {
    await this.#storage.commit([...moveExpiry(before, after), ...more, putRecord(after)])
    this.#cache.set(after.id, after)
  }

  /**
   * Removes tokens and all their descendants. Children are removed before their parents, so that an interrupted removal
   * can be resumed.
   */
  async removeTrees(roots: readonly string[]): Promise<number> {
    const pending: TokenEntry[] = []
    let removed = 0
    const flush = async (): Promise<void> => {
      const entries = pending.splice(0)
      await this.commit(entries.flatMap((entry) => this.removal(entry)))
      for (const { id } of entries) this.#cache.delete(id)
      removed += entries.length
    }
    for (const id of this.#leavesFirst(roots)) {
      const entry = this.read(id)
      if (entry !== undefined) pending.push(entry)
      if (pending.length >= CHUNK) await flush()
    }
    await flush()
    return removed
  }

  /** Turns a token's direct children into orphans. The writes in `more` are part of the same commit. */
  async orphanChildren(id: string, more: readonly Write[] = []): Promise<void> {
    const children = this.children(id)
    const orphans = children
      .map((child) => this.read(child))
      .filter((child) => child !== undefined)
      .map((child): TokenEntry => ({ ...child, parent: '', orphan: true }))
    const links = children.map((child): Write => ({ kind: 'delete', key: childrenPrefix(id) + child }))
    await this.commit([...links, ...orphans.map(putRecord), ...more])
    for (const orphan of orphans) this.#cache.set(orphan.id, orphan)
  }

  /** Returns the writes that remove a token and its cubbyhole, for the caller to commit. */
  removal(entry: TokenEntry): Write[] {
    return [...this.keptRemoval(entry.id), ...removeWrites(entry, this.#salt.name(entry.accessor))]
  }

  /** Returns the writes that empty a token's cubbyhole. */
  keptRemoval(id: string): Write[] {
    const prefix = cubbyholePrefixOf(id)
    const keys = keysBelow((folder) => this.#storage.list(prefix + folder))
    return Array.from(keys, (key) => ({ kind: 'delete', key: prefix + key }))
  }

  /** Evicts a token from the cache. Call it after a commit that removed the token. */
  forget(id: string): void {
    this.#cache.delete(id)
  }

  async commit(writes: readonly Write[]): Promise<void> {
    if (writes.length > 0) await this.#storage.commit(writes)
  }

  clear(): void {
    this.#cache.clear()
    this.#salt.erase()
  }

  /**
   * Yields the IDs of the given tokens and all their descendants, children before parents. A token can have a large
   * number of children, so they are read in batches.
   */
  *#leavesFirst(roots: readonly string[]): Generator<string> {
    const open = (id: string): { id: string; below: Generator<string> } => ({ id, below: this.#below(id) })
    for (const root of roots) {
      const stack = [open(root)]
      for (let top = stack.at(-1); top !== undefined; top = stack.at(-1)) {
        const next = top.below.next()
        if (next.done === true) yield stack.pop()?.id ?? ''
        else stack.push(open(next.value))
      }
    }
  }

  *#below(id: string): Generator<string> {
    for (const piece of this.#storage.pieces(childrenPrefix(id), CHUNK)) yield* piece
  }
}

function moveExpiry(before: TokenEntry, after: TokenEntry): Write[] {
  if (before.expireTime === after.expireTime) return []
  return [
    ...(before.expireTime === null ? [] : [{ kind: 'delete', key: expiryKey(before.expireTime, before.id) } as const]),
    ...(after.expireTime === null ? [] : [markWrite(expiryKey(after.expireTime, after.id))]),
  ]
}
