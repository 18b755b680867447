/**
 * Finds what sync deleted in Vault, and brings it back. Sync claims each version before it deletes it (`record.ts`),
 * and Vault keeps the deleted version and the time. So nothing else has to be recorded, and what an older Plenum
 * deleted is found as well.
 *
 * Invariant: before a version is brought back, it is on record that its row is gone. So no later pass takes the missing
 * row for a new deletion.
 */
import { type Bound, mapBounded } from '../../../base/concurrency/index.ts'
import { FEW } from './bulk-deletion.ts'
import { GONE, settledChanges } from './record.ts'
import type { SyncVault, VaultObject } from './vault-object.ts'

export interface DeletedObject {
  readonly address: string
  readonly path: string
  readonly version: number
  /** Unix ms. */
  readonly at: number
  /** Whether it is on record that its row is gone. */
  readonly isSettled: boolean
}

/** What was deleted in one go, the first one first. */
export type DeletedTogether = readonly [DeletedObject, ...DeletedObject[]]

/** Deletions of one pass follow each other within moments. In ms. */
const BETWEEN_PASSES_MS = 10_000

export interface Looking {
  readonly vault: Pick<SyncVault, 'look'>
  readonly pathOf: (address: string) => string | undefined
  readonly concurrency: Bound
}

/** Finds those of these objects whose newest version sync deleted, the earliest deletion first. @throws {VaultError} */
export async function findDeleted(
  addresses: readonly string[],
  { vault, pathOf, concurrency }: Looking,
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

/** Groups deletions by the pass that made them, the earliest first. `deleted` has the same order. */
export function inPasses(deleted: readonly DeletedObject[]): readonly DeletedTogether[] {
  const passes: [DeletedObject, ...DeletedObject[]][] = []
  for (const one of deleted) {
    const last = passes.at(-1)
    if (last !== undefined && one.at - (last.at(-1) ?? one).at < BETWEEN_PASSES_MS) last.push(one)
    else passes.push([one])
  }
  return passes
}

/**
 * The last pass that deleted more than people delete by hand; where there is none, the last that deleted several, or
 * one.
 */
export function lastBulkDeletion(passes: readonly DeletedTogether[]): DeletedTogether | undefined {
  return passes.findLast(({ length }) => length > FEW) ?? passes.findLast(({ length }) => length > 1) ?? passes.at(-1)
}

/**
 * Brings deleted objects back. That needs the right to `undelete`, which sync's role does not have.
 * @throws {VaultError}
 */
export async function bringBack(
  { path, version, isSettled }: DeletedObject,
  vault: Pick<SyncVault, 'patchMetadata'>,
  undelete: (path: string, version: number) => Promise<void>,
): Promise<void> {
  if (!isSettled) await vault.patchMetadata(path, settledChanges({ version, digest: GONE }))
  await undelete(path, version)
}
