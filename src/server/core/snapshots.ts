/**
 * Saves and restores snapshots of the store.
 *
 * Invariant: a restore either replaces the whole store or changes nothing. It verifies the whole archive, and then
 * replaces the store in one crash-safe step. The server is sealed before that step, so state from the old store cannot
 * be written into the new one. Without `force`, the archive must be unmodified, must come from this store, and must use
 * the store's current unseal keys.
 *
 * Concurrent saves are limited, because each occupies one of LMDB's reader slots.
 */
import { timingSafeEqual } from 'node:crypto'
import { type Barrier, hasKeyring } from '../barrier/index.ts'
import type { SnapshotsPort } from '../engines/system/index.ts'
import { invalidRequest, LogicalError } from '../logical/index.ts'
import { type Seal, SealError } from '../seal/index.ts'
import { type Archive, readSnapshot, SnapshotError, writeSnapshot } from '../snapshot/index.ts'
import { type FrozenStore, type PhysicalStorage, type Replacement, StoreError } from '../storage/index.ts'
import { clientErrorOf } from './reply.ts'

export interface Snapshots extends SnapshotsPort {
  /** Waits until any running restore has finished replacing the store. Never rejects. */
  settled(): Promise<void>
}

export interface SnapshotsOptions {
  readonly storage: PhysicalStorage
  readonly barrier: Barrier
  readonly seal: Seal
  readonly now: () => number
  readonly sealServer: () => Promise<void>
}

/** The encryption context for the snapshot checksums, which are encrypted with the root key. */
const CONTEXT = 'snapshot'
/**
 * Maximum number of snapshots that can be saved at once. Each save occupies one of LMDB's 126 reader slots. If the
 * slots run out, all reads and writes fail.
 */
const MAX_SAVES = 4

export function createSnapshots({ storage, barrier, seal, now, sealServer }: SnapshotsOptions): Snapshots {
  let saving = 0
  let restoring = false
  let installing: Promise<void> = Promise.resolve()

  function refuseCrowd(): void {
    if (saving < MAX_SAVES) return
    throw new LogicalError(
      'too-many-requests',
      `${MAX_SAVES} snapshots are already being saved: try again when one finishes`,
      'bare',
    )
  }

  function freeze(): FrozenStore {
    // Check the limit on concurrent saves again. Several requests may have passed the check in `save` at the same time.
    refuseCrowd()
    const frozen = storage.freeze()
    saving += 1
    let isHeld = true
    return {
      batches: () => frozen.batches(),
      close() {
        frozen.close()
        if (isHeld) saving -= 1
        isHeld = false
      },
    }
  }

  async function replace(next: Replacement): Promise<void> {
    await sealServer()
    await next.install()
    seal.forget()
  }

  async function restore(upload: AsyncIterable<Uint8Array>, force: boolean): Promise<void> {
    const next = storage.prepareReplacement()
    try {
      const archive = await readSnapshot(upload, (entries) => next.add(entries))
      if (barrier.sealed) throw new LogicalError('sealed', 'Vault is sealed', 'bare')
      judge(archive, next, force)
      const done = replace(next)
      installing = done.catch(() => undefined)
      await done
    } finally {
      // Discard the temporary copy of the snapshot's data. This does nothing after a successful restore.
      await next.discard()
    }
  }

  /** Checks that the archive may be restored into this store. @throws {SnapshotError} */
  function judge({ sums, sealedSums }: Archive, next: Replacement, force: boolean): void {
    const kind = seal.relationOf(next)
    if (kind === 'none' || !hasKeyring(next)) {
      throw new SnapshotError(
        'snapshot-foreign',
        'the snapshot is not from an initialised store, so nothing was changed: use a different snapshot',
      )
    }
    if (force) return
    const opened = barrier.decryptUnderRoot(CONTEXT, sealedSums)
    const authentic = opened?.length === sums.length && timingSafeEqual(opened, sums)
    if (kind === 'same' && authentic) return
    throw new SnapshotError(
      'snapshot-other-seal',
      kind === 'same'
        ? 'the snapshot was altered (its checksums could not be authenticated), so it was not restored and nothing was changed: use another copy of the file'
        : 'could not verify hash file, possibly the snapshot is using a different set of unseal keys; nothing was changed; use the snapshot-force API to bypass this check (you will then need the unseal keys and tokens from when the snapshot was taken)',
    )
  }

  return {
    save() {
      refuseCrowd()
      const source = {
        freeze,
        seal: (sums: Uint8Array) => barrier.encryptUnderRoot(CONTEXT, sums),
        storeId: seal.status().storeId,
        now,
      }
      return withClientErrors(writeSnapshot(source))
    },
    async restore(upload, force) {
      if (restoring) throw invalidRequest('another snapshot is being restored: wait for it to finish')
      restoring = true
      try {
        await restore(upload, force)
      } catch (error) {
        throw forClient(error)
      } finally {
        restoring = false
      }
    },
    settled: () => installing,
  }
}

/**
 * Converts expected failures during a save (the server was sealed, or too many saves are running) into client errors.
 */
async function* withClientErrors(chunks: AsyncGenerator<Uint8Array>): AsyncGenerator<Uint8Array> {
  try {
    yield* chunks
  } catch (error) {
    throw forClient(clientErrorOf(error) ?? error)
  }
}

/**
 * Converts archive and disk errors into client errors, because their messages help the caller fix the problem. Any
 * other error is a bug and is returned unchanged.
 */
function forClient(error: unknown): unknown {
  if (error instanceof SnapshotError) return invalidRequest(error.message)
  if (error instanceof SealError) return invalidRequest(`the snapshot cannot be used: ${error.message}`)
  if (error instanceof StoreError) return new LogicalError('internal', error.message, 'wrapped', { cause: error })
  return error
}
