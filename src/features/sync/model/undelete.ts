/**
 * Finds and restores entries that sync deleted from Vault. Sync notes each deletion in the entry's metadata beforehand
 * (`record.ts`), and Vault retains the deleted version and its deletion time. No other state is needed, so this also
 * works for entries that earlier Plenum releases deleted.
 *
 * Invariant: sync does not delete a restored entry again, although its row is still missing from Airflow. To ensure
 * this, the row's deletion is recorded as handled in the entry's metadata before the entry is restored.
 */
import { type ConcurrencyLimit, mapBounded } from '../../../base/concurrency/index.ts'
import { MAX_UNCONFIRMED_DELETIONS } from './bulk-deletion.ts'
import { GONE, settledChanges } from './record.ts'
import type { SyncVault, VaultObject } from './vault-object.ts'

export interface DeletedObject {
  readonly address: string
  readonly path: string
  readonly version: number
  /** The deletion time, in Unix ms. */
  readonly at: number
  /** Whether sync has recorded that the entry's row was deleted. */
  readonly isSettled: boolean
}

/** The entries deleted by one sync cycle, in order of deletion. */
export type DeletedTogether = readonly [DeletedObject, ...DeletedObject[]]

/** Deletions less than this many ms apart are treated as part of the same sync cycle. */
const BETWEEN_PASSES_MS = 10_000

export interface FindDeletedOptions {
  readonly vault: Pick<SyncVault, 'look'>
  readonly pathOf: (address: string) => string | undefined
  readonly concurrency: ConcurrencyLimit
}

/** Returns the entries whose latest version was deleted by sync, sorted by deletion time. @throws {VaultError} */
export async function findDeleted(
  addresses: readonly string[],
  { vault, pathOf, concurrency }: FindDeletedOptions,
): Promise<readonly DeletedObject[]> {
  const found = await mapBounded(addresses, concurrency, async (address) => {
    const path = pathOf(address)
    return path === undefined ? undefined : deletedBySync(address, path, await vault.look(path))
  })
  return found.filter((one) => one !== undefined).sort((a, b) => a.at - b.at)
}

function deletedBySync(address: string, path: string, object: VaultObject): DeletedObject | undefined {
  if (object.kind === 'absent' || object.deletedAt === undefined) return undefined
  const { version, record, deletedAt: at } = object
  if (!record.claims.some((claim) => claim.version === version && claim.digest === GONE)) return undefined
  const isSettled = record.synced?.version === version && record.synced.digest === GONE
  return { address, path, version, at, isSettled }
}

/** Groups deletions by the sync cycle that made them, oldest first. `deleted` must be sorted by deletion time. */
export function groupByPass(deleted: readonly DeletedObject[]): readonly DeletedTogether[] {
  const passes: [DeletedObject, ...DeletedObject[]][] = []
  for (const one of deleted) {
    const last = passes.at(-1)
    if (last !== undefined && one.at - (last.at(-1) ?? one).at < BETWEEN_PASSES_MS) last.push(one)
    else passes.push([one])
  }
  return passes
}

/**
 * Returns the most recent sync cycle that deleted more than `MAX_UNCONFIRMED_DELETIONS` entries. Falls back to the most
 * recent cycle that deleted several entries, and finally to the most recent cycle.
 */
export function lastBulkDeletion(passes: readonly DeletedTogether[]): DeletedTogether | undefined {
  return (
    passes.findLast(({ length }) => length > MAX_UNCONFIRMED_DELETIONS) ??
    passes.findLast(({ length }) => length > 1) ??
    passes.at(-1)
  )
}

/**
 * Restores a deleted entry. This requires the `undelete` permission, which sync's role does not have.
 * @throws {VaultError}
 */
export async function restoreDeletedEntry(
  { path, version, isSettled }: DeletedObject,
  vault: Pick<SyncVault, 'patchMetadata'>,
  undelete: (path: string, version: number) => Promise<void>,
): Promise<void> {
  if (!isSettled) await vault.patchMetadata(path, settledChanges({ version, digest: GONE }))
  await undelete(path, version)
}
