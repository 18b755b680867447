/**
 * On-disk storage in one folder, backed by LMDB.
 *
 * Invariant: a commit resolves and becomes visible only after LMDB has synced the data and then the meta page. A failed
 * commit leaves no trace, and no commit starts without enough disk space. All reads in one event loop turn see the same
 * state.
 *
 * Two settings ensure this invariant. `overlappingSync: false` hides a commit from readers until it is on disk.
 * `eventTurnBatching: false` prevents a crash on a full disk, where lmdb would reject an internal promise that nothing
 * handles.
 *
 * Only one transaction runs at a time. Commits that arrive during a transaction are queued, and then share the next
 * transaction and its sync. This avoids a bug in lmdb 3.5.6, which can report success for a concurrent transaction that
 * failed to reach the disk. The bug occurred in one of four runs on a busy machine.
 */
import { setImmediate as turn } from 'node:timers/promises'
import {
  type Database,
  FIRST_KEY,
  openDatabase,
  type Prepared,
  prepare,
  readOrFailCorrupt,
  writeFailure,
  writeTransaction,
} from './database.ts'
import { storeReplacedError, StorageClosedError } from './errors.ts'
import { openStoreFolder, requireDiskSpace, type StoreFolder, unreadable } from './folder.ts'
import {
  type ContentSum,
  decodeContentSum,
  encodeContentSum,
  entryDigest,
  SUM_KEY,
  withEntry,
  withoutEntry,
} from './content-sum.ts'
import { freezeDatabase } from './frozen.ts'
import type { FrozenStore, PhysicalStorage, Replacement } from './physical.ts'
import { prepareReplacement } from './replacement.ts'
import { checkKey, checkPrefix } from './storage.ts'

const SLASH = 0x2f
/** Appending this byte to a key gives the next possible key. */
const NUL = Buffer.alloc(1)

/** Opens the store, creating the folder if needed. Only one process can have it open at a time. @throws {StoreError} */
export function openLmdbStorage(options: { readonly folder: string }): PhysicalStorage {
  const { folder } = options
  const held = openStoreFolder(folder)
  try {
    const database = openDatabase(folder)
    if (held.missingSum !== undefined) database.putSync(SUM_KEY, encodeContentSum(held.missingSum))
    held.opened()
    return storageOn(database, folder, held)
  } catch (error) {
    held.release()
    throw unreadable(folder, error)
  }
}

function storageOn(opened: Database, folder: string, held: StoreFolder): PhysicalStorage {
  const pendingWrites = new Set<Promise<unknown>>()
  const frozen = new Set<FrozenStore>()
  /** The most recent result of `prepareReplacement`. Only one replacement can be active at a time. */
  let replacement: Replacement | undefined
  /** `undefined` while the data file is being replaced, for example by a snapshot restore. */
  let database: Database | undefined = opened
  let group = groupCommits(opened)
  let pendingBytes = 0
  let exchanging: Promise<void> | undefined
  let closing: Promise<void> | undefined

  function use(): Database {
    if (closing !== undefined) throw new StorageClosedError()
    if (database === undefined) throw storeReplacedError()
    return database
  }

  /** Stops accepting new operations, waits for pending writes and closes the database. */
  async function closeDatabase(): Promise<void> {
    const ending = database
    database = undefined
    await Promise.allSettled(pendingWrites)
    for (const store of frozen) store.close()
    await ending?.close()
  }

  async function exchange(swap: () => void): Promise<void> {
    await closeDatabase()
    try {
      swap()
    } finally {
      // Reopen the database even if `swap` failed. In that case, the data file still has the old contents.
      if (closing === undefined) {
        database = openDatabase(folder)
        group = groupCommits(database)
      }
    }
  }

  async function close(): Promise<void> {
    await Promise.allSettled([exchanging])
    await replacement?.discard()
    await closeDatabase()
    held.release()
  }

  return {
    get(key) {
      const from = use()
      checkKey(key)
      return readOrFailCorrupt(folder, () => from.get(Buffer.from(key)))
    },
    list(prefix) {
      const from = use()
      checkPrefix(prefix)
      return readOrFailCorrupt(folder, () => namesBelow(from, Buffer.from(prefix)))
    },
    count(prefix) {
      const from = use()
      checkPrefix(prefix)
      return readOrFailCorrupt(folder, () => from.getKeysCount(rangeBelow(Buffer.from(prefix))))
    },
    *pieces(prefix, most) {
      const from = use()
      checkPrefix(prefix)
      const names = walkNames(from, Buffer.from(prefix))
      for (;;) {
        if (use() !== from) throw storeReplacedError()
        const piece = readOrFailCorrupt(folder, () => names(most))
        if (piece.length > 0) yield piece
        if (piece.length < most) return
      }
    },
    async commit(writes) {
      use()
      // Validate all writes before starting the LMDB batch. An exception in the middle of a batch would leave it partly
      // written.
      const prepared = writes.map(prepare)
      if (prepared.length === 0) return
      const bytes = prepared.reduce((sum, { key, value }) => sum + key.length + (value?.length ?? 0), 0)
      requireDiskSpace(folder, pendingBytes + bytes)
      pendingBytes += bytes
      const done = group(prepared)
      pendingWrites.add(done)
      try {
        await done
      } catch (error) {
        throw await writeFailure(error, folder)
      } finally {
        pendingWrites.delete(done)
        pendingBytes -= bytes
      }
    },
    freeze() {
      const store = freezeDatabase(use(), folder, () => frozen.delete(store))
      frozen.add(store)
      return store
    },
    prepareReplacement() {
      use()
      replacement = prepareReplacement(folder, async (swap) => {
        use()
        exchanging = exchange(swap)
        await exchanging
      })
      return replacement
    },
    close() {
      closing ??= close()
      return closing
    },
  }
}

interface Waiting {
  readonly writes: readonly Prepared[]
  readonly settle: (outcome: Promise<unknown>) => void
}

/**
 * Returns a commit function that runs one transaction at a time, in order. All queued commits share the next
 * transaction.
 */
function groupCommits(database: Database): (writes: readonly Prepared[]) => Promise<unknown> {
  let waiting: Waiting[] = []
  let isWriting = false

  async function write(writes: readonly Prepared[]): Promise<unknown> {
    return writeTransaction(database, writes, encodeContentSum(sumAfter(database, writes)))
  }

  /**
   * Writes all queued commits. This function never rejects. If a transaction fails, the promises of its commits are
   * rejected instead.
   */
  async function writeAll(): Promise<void> {
    // Wait one event loop turn, so that other commits from this turn join the transaction.
    await turn()
    while (waiting.length > 0) {
      const together = waiting
      waiting = []
      const outcome = write(together.flatMap(({ writes }) => writes))
      for (const { settle } of together) settle(outcome)
      await Promise.allSettled([outcome])
    }
    isWriting = false
  }

  return (writes) =>
    new Promise((settle) => {
      waiting.push({ writes, settle })
      if (isWriting) return
      isWriting = true
      void writeAll()
    })
}

/** Computes the content checksum after the given writes. No other write may be in progress. */
function sumAfter(database: Database, writes: readonly Prepared[]): ContentSum {
  const before = database.get(SUM_KEY)
  let sum = before === undefined ? undefined : decodeContentSum(before)
  if (sum === undefined) throw new Error("the store's content checksum is missing")
  /** The current checksum of each entry that this batch has already changed, by key. */
  const digests = new Map<string, number | undefined>()
  for (const { key, value } of writes) {
    const name = key.toString('latin1')
    const old = digests.has(name) ? digests.get(name) : digestOf(key, database.get(key))
    const next = digestOf(key, value)
    digests.set(name, next)
    if (old !== undefined) sum = withoutEntry(sum, old)
    if (next !== undefined) sum = withEntry(sum, next)
  }
  return sum
}

function digestOf(key: Buffer, value: Buffer | undefined): number | undefined {
  return value === undefined ? undefined : entryDigest(key, value)
}

function namesBelow(database: Database, prefix: Buffer): string[] {
  return walkNames(database, prefix)(Number.POSITIVE_INFINITY)
}

/**
 * Returns a function that reads the next batch of names directly under a prefix. A batch that is smaller than requested
 * is the last one. A subfolder is listed once, without reading all of its keys. No LMDB cursor stays open between
 * calls.
 */
function walkNames(database: Database, prefix: Buffer): (most: number) => string[] {
  const { start: first, ...range } = rangeBelow(prefix)
  let start: Buffer | undefined = first

  return (most) => {
    const names: string[] = []
    while (start !== undefined && names.length < most) {
      const from: Buffer = start
      start = undefined
      for (const key of database.getKeys({ ...range, start: from })) {
        const slash = key.indexOf(SLASH, prefix.length)
        names.push(key.toString('utf8', prefix.length, slash === -1 ? undefined : slash + 1))
        if (slash === -1 && names.length < most) continue
        start = slash === -1 ? Buffer.concat([key, NUL]) : prefixUpperBound(key.subarray(0, slash + 1))
        break
      }
    }
    return names
  }
}

/** Returns the range of all keys that start with `prefix`. */
function rangeBelow(prefix: Buffer): { readonly start: Buffer; readonly end?: Buffer } {
  return prefix.length === 0 ? { start: FIRST_KEY } : { start: prefix, end: prefixUpperBound(prefix) }
}

/**
 * Returns the exclusive upper bound of the keys that start with `prefix`. For example, `a/` gives `a0`. `prefix` must
 * end in a slash.
 */
function prefixUpperBound(prefix: Buffer): Buffer {
  const end = Buffer.from(prefix)
  end[end.length - 1] = SLASH + 1
  return end
}
