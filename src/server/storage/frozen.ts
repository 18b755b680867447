/**
 * A point-in-time view of an LMDB database, backed by an open read transaction. No cursor stays open between batches,
 * so the process can do other work.
 *
 * LMDB cannot reuse pages that the transaction might read, so the file grows with every write while the view is open.
 * Close the view promptly.
 */
import { type Database, FIRST_KEY, readOrFailCorrupt } from './database.ts'
import { storeReplacedError } from './errors.ts'
import { type FrozenStore, inBatches, type StoredEntry } from './physical.ts'

export function freezeDatabase(database: Database, folder: string, onClose: () => void): FrozenStore {
  const transaction = database.useReadTransaction()
  let isOpen = true

  /** Returns the next batch of entries after the given key. */
  function batchBehind(after: string | undefined): readonly StoredEntry[] {
    if (!isOpen) throw storeReplacedError()
    return readOrFailCorrupt(folder, () => {
      const start = after === undefined ? { start: FIRST_KEY } : { start: Buffer.from(after), exclusiveStart: true }
      const [batch = []] = inBatches(entriesOf(database.getRange({ ...start, transaction })))
      return batch
    })
  }

  return {
    *batches() {
      let batch = batchBehind(undefined)
      while (batch.length > 0) {
        yield batch
        batch = batchBehind(batch.at(-1)?.key)
      }
    },
    close() {
      if (!isOpen) return
      isOpen = false
      transaction.done()
      onClose()
    },
  }
}

function* entriesOf(range: Iterable<{ readonly key: Buffer; readonly value: Buffer }>): Generator<StoredEntry> {
  for (const { key, value } of range) yield { key: key.toString('utf8'), value }
}
