/**
 * Copies the contents of one store into a new store, decrypting with the old keys and encrypting with the new ones.
 *
 * Invariant: the old store's keys and tokens do not work on the new store. The new store has new keys, so old batch
 * tokens are invalid. All other tokens are left out of the copy, along with their associated data. Backed-up key shares
 * are also left out.
 */
import type { Barrier, Rotation } from '../barrier/index.ts'
import { keysInSlices, listInSlices, type Write } from '../storage/index.ts'

export interface Content {
  readonly rotation: Rotation
  /** The entries to copy, read lazily. */
  readonly batches: AsyncIterable<readonly Write[]>
}

const NOT_COPIED_PREFIXES = ['sys/token/', 'core/share-backup']
/** Number of entries to encrypt per commit. */
const BATCH = 500

/** Returns the contents of a barrier, which must be unsealed. */
export function contentOf(barrier: Barrier): Content {
  return { rotation: barrier.rotation, batches: batchesOf(barrier) }
}

export async function fill(barrier: Barrier, { rotation, batches }: Content): Promise<void> {
  await barrier.setRotation(rotation)
  const all = barrier.view('')
  for await (const batch of batches) await all.commit(batch)
}

async function* batchesOf(barrier: Barrier): AsyncGenerator<readonly Write[]> {
  const all = barrier.view('')
  let batch: Write[] = []
  for await (const key of keysInSlices((folder) => listInSlices(all, folder))) {
    const value = NOT_COPIED_PREFIXES.some((own) => key.startsWith(own)) ? undefined : all.get(key)
    if (value === undefined) continue
    batch.push({ kind: 'put', key, value })
    if (batch.length < BATCH) continue
    yield batch
    batch = []
  }
  yield batch
}
