/**
 * Prevents a row in Airflow's database from being copied to the wrong team's Vault folder when teams are isolated
 * (`teams: apart`).
 *
 * A team could try to obtain another team's row. It can create any ID with any metadata in its own folder, and can
 * declare any unused ID in its project file. However, it cannot compute the keyed digests that sync stores in the
 * metadata. A digest that matches the stored value is therefore the only accepted proof that a path was synced before.
 */
import { isCopy } from '../../../hub/index.ts'
import type { EntrySyncContext, Subject } from './follow.ts'
import { type Digest, digestOf, GONE } from './record.ts'

/**
 * Evidence about which team owns a row in Airflow's database. The contents of the Vault entry do not count as evidence,
 * because a team could forge them.
 */
export interface Ownership {
  readonly isDeclared: boolean
  /**
   * Whether options such as `--project ID=PROJECT` assign the row to the same project as its Vault entry. `silent`
   * means that no such option applies to the row.
   */
  readonly rules: 'agree' | 'disagree' | 'silent'
  /** The paths that the same ID would have in other teams' folders. */
  readonly rivals: readonly string[]
}

type Stored = Pick<Subject, 'address' | 'path' | 'object'>
type Reading = Pick<EntrySyncContext, 'vault' | 'key'>

/**
 * Returns whether this Vault path was synced before: sync either wrote a version, or found a version that already
 * matched Airflow's row.
 * @throws {VaultError}
 */
export async function wasSynced(stored: Stored, reading: Reading): Promise<boolean> {
  if (stored.object.kind === 'absent') return false
  const { synced, claims } = stored.object.record
  for (const { version, digest } of [synced ?? [], claims].flat())
    if (digest !== GONE && (await digestAt(stored, version, reading)) === digest) return true
  return false
}

/**
 * Returns an error message if the row may belong to another team, or undefined if it is safe to sync.
 * @throws {VaultError}
 */
export async function findOwnershipProblem(
  subject: Subject,
  { isDeclared, rules, rivals }: Ownership,
  reading: Reading,
): Promise<string | undefined> {
  const { address, path, object, row } = subject
  if (row.kind !== 'present' || (rivals.length === 0 && rules !== 'disagree')) return undefined
  const isSynced = await wasSynced(subject, reading)
  if (isSynced && isDeclared) return undefined
  // If the team already has the row's value, syncing the row reveals nothing new to that team.
  const isKnown =
    isSynced || (object.kind === 'present' && (await digestAt(subject, object.version, reading)) === row.digest)
  for (const rival of rivals) {
    const other = await reading.vault.look(rival)
    if (other.kind === 'absent' || other.version === 0 || other.isDeleted || isCopy(other.custom)) continue
    if ((!isKnown && rules !== 'agree') || (await wasSynced({ address, path: rival, object: other }, reading)))
      return `not written to ${path} because another team has the same ID at ${rival}: declare the entry only in the project that owns it, and delete the duplicate from Vault`
  }
  return rules === 'disagree' && !isKnown
    ? `not written to ${path}: this path is in a team's folder, and no command-line option assigns the entry to that team. If the team owns the entry, pass --project ID=PROJECT`
    : undefined
}

async function digestAt(
  { address, path, object }: Stored,
  version: number,
  { vault, key }: Reading,
): Promise<Digest | undefined> {
  if (object.kind === 'absent' || version < 1 || version > object.version) return undefined
  const value = await vault.readValue(path, version)
  return value && digestOf(address, value, key)
}
