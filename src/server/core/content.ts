/**
 * What a store gives another one to begin with: all that is in it, in clear, on its way from one barrier to the next.
 *
 * Invariant: what opens the old store opens nothing in the new one. Its keys are new, so a batch token of the old server is
 * none here; other tokens, and what was kept with them, stay behind, and so do shares that were backed up.
 */
import type { Barrier, Rotation } from '../barrier/index.ts'
import { keysInSlices, listInSlices, type Write } from '../storage/index.ts'

export interface Content {
  readonly rotation: Rotation
  /** Read as they are asked for. */
  readonly batches: AsyncIterable<readonly Write[]>
}

const ITS_OWN = ['sys/token/', 'core/share-backup']
/** Entries that are encrypted together. */
const BATCH = 500

/** Of an unsealed barrier. */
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
    const value = ITS_OWN.some((own) => key.startsWith(own)) ? undefined : all.get(key)
    if (value === undefined) continue
    batch.push({ kind: 'put', key, value })
    if (batch.length < BATCH) continue
    yield batch
    batch = []
  }
  yield batch
}
