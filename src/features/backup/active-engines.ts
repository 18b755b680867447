/**
 * Warns if a snapshot contains secrets engines that change other systems, such as the database engine. These engines
 * become active when the snapshot is restored to a live cluster.
 */
import { visible } from '../../base/sensitive/index.ts'
import { reasonOf } from '../../core/backups/errors.ts'
import { type OperationOptions, warn } from '../../core/runtime/observer.ts'
import type { Engine } from '../../vault/index.ts'
import type { Fetched } from './find.ts'
import { activeParts, leasedPaths } from './model/snapshot-keys.ts'
import { readRaftSnapshot } from '../../core/backups/raft-snapshot.ts'

const PATHS_SHOWN = 5
const EFFECTS =
  "after the restore, leases have the expiry times from the backup, and later renewals are lost. Vault revokes each expired lease, which deletes the lease's user. Static roles and root credentials revert to the passwords in the backup, which may no longer work"

/**
 * Warns about secrets engines that change other systems, and returns the steps to take after the restore. `engines`
 * lists the running Vault's engines, if available.
 */
export async function warnOfActiveEngines(
  { backup, snapshot }: Fetched,
  engines: ReadonlyMap<string, Engine> | undefined,
  { observer }: OperationOptions,
): Promise<string[]> {
  if (backup.server !== 'raft') return []
  const report = (text: string): void =>
    warn(observer, `${text}: ${EFFECTS}`, "notify the engines' owners before you continue", 'restore-active-engines')
  let keys: string[]
  try {
    keys = (await readRaftSnapshot(snapshot, backup.name)).entries.map(({ key }) => key)
  } catch (error) {
    // Plenum could not parse the snapshot. This is only a warning, because Vault may still be able to restore it.
    report(`cannot check ${backup.name} for engines that act on other systems (${reasonOf(error)}). If it contains any`)
    return []
  }
  const parts = activeParts(keys, engines ?? new Map())
  if (parts.length === 0) return []
  const paths = leasedPaths(keys)
  const more = paths.length > PATHS_SHOWN ? ` and ${paths.length - PATHS_SHOWN} more` : ''
  const leases = paths.length === 0 ? '' : ` (with leases from ${paths.slice(0, PATHS_SHOWN).join(', ')}${more})`
  const named = visible(`${parts.join(', ')}${leases}`)
  report(`${backup.name} contains ${named}, which may change live systems`)
  return [
    `notify the owners of ${named}: they must rotate static roles, check root credentials, recreate the users that Vault deleted, and remove the users that Vault created after the backup`,
  ]
}
