/**
 * Keeps a row from reaching another team than its own, where teams are apart.
 *
 * A team can create any id in its folder, with any metadata, and declare any free id in its file. It cannot compute a
 * digest, so a digest that matches a stored value is the one proof that sync has put the row there.
 */
import { isCopy } from '../../../hub/index.ts'
import type { Following, Subject } from './follow.ts'
import { type Digest, digestOf, GONE } from './record.ts'

/** What is known about the owner of a row, apart from the entry that it would be written to. */
export interface Ownership {
  readonly isDeclared: boolean
  /** Whether the rules of the command name the entry's project, name another, or say nothing that counts. */
  readonly rules: 'agree' | 'disagree' | 'silent'
  /** The paths of the same id in the folders of other teams. */
  readonly rivals: readonly string[]
}

type Stored = Pick<Subject, 'address' | 'path' | 'object'>
type Reading = Pick<Following, 'vault' | 'key'>

/** Whether a version at this path is one that sync wrote, or found equal to the row. @throws {VaultError} */
export async function wasSynced(stored: Stored, reading: Reading): Promise<boolean> {
  if (stored.object.kind === 'absent') return false
  const { synced, claims } = stored.object.record
  for (const { version, digest } of [synced ?? [], claims].flat())
    if (digest !== GONE && (await digestAt(stored, version, reading)) === digest) return true
  return false
}

/** Why the row may belong to another team. Undefined if sync may follow it. @throws {VaultError} */
export async function ownershipDoubt(
  subject: Subject,
  { isDeclared, rules, rivals }: Ownership,
  reading: Reading,
): Promise<string | undefined> {
  const { address, path, object, row } = subject
  if (row.kind !== 'present' || (rivals.length === 0 && rules !== 'disagree')) return undefined
  const isSynced = await wasSynced(subject, reading)
  if (isSynced && isDeclared) return undefined
  // A team that has the row's value already learns nothing from it.
  const isKnown =
    isSynced || (object.kind === 'present' && (await digestAt(subject, object.version, reading)) === row.digest)
  for (const rival of rivals) {
    const other = await reading.vault.look(rival)
    if (other.kind === 'absent' || other.version === 0 || other.isDeleted || isCopy(other.custom)) continue
    if ((!isKnown && rules !== 'agree') || (await wasSynced({ address, path: rival, object: other }, reading)))
      return `not written to ${path}, because another team has ${rival}: declare it in its own project only, and delete the wrong entry`
  }
  return rules === 'disagree' && !isKnown
    ? `not written to ${path}, because the rules do not assign the row to that team: if it is theirs, say so with --project ID=PROJECT`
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
