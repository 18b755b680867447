/** Warns of the engines in a snapshot that will act on other systems once real nodes have it. */
import { visible } from '../../base/sensitive/index.ts'
import { reasonOf } from '../../core/backups/errors.ts'
import { type OperationOptions, warn } from '../../core/runtime/observer.ts'
import type { Engine } from '../../vault/index.ts'
import type { Fetched } from './find.ts'
import { activeParts, leasedPaths } from './model/snapshot-keys.ts'
import { readRaftSnapshot } from './raft-snapshot.ts'

const PATHS_SHOWN = 5
const EFFECTS =
  "once restored, Vault revokes each lease that has expired by the backup's record, which drops its user even if it was renewed since. Static roles and root credentials go back to the backup's passwords, which may no longer work"

/** `engines` are those of the running Vault, if there is one. Returns the follow-up steps for the result. */
export async function warnOfActiveEngines(
  { backup, snapshot }: Fetched,
  engines: ReadonlyMap<string, Engine> | undefined,
  { observer }: OperationOptions,
): Promise<string[]> {
  if (backup.server !== 'raft') return []
  const tell = (text: string): void =>
    warn(observer, `${text}: ${EFFECTS}`, "tell the engines' owners before you go on", 'restore-active-engines')
  let keys: string[]
  try {
    keys = (await readRaftSnapshot(snapshot, backup.name)).entries.map(({ key }) => key)
  } catch (error) {
    // The server decides whether a snapshot can be restored.
    tell(`${backup.name} cannot be searched for engines that act on other systems (${reasonOf(error)}). If it has any`)
    return []
  }
  const parts = activeParts(keys, engines ?? new Map())
  if (parts.length === 0) return []
  const paths = leasedPaths(keys)
  const more = paths.length > PATHS_SHOWN ? ` and ${paths.length - PATHS_SHOWN} more` : ''
  const leases = paths.length === 0 ? '' : ` (with leases of ${paths.slice(0, PATHS_SHOWN).join(', ')}${more})`
  const named = visible(`${parts.join(', ')}${leases}`)
  tell(`${backup.name} has ${named}, which may change live systems`)
  return [
    `tell the owners of ${named}: they have to rotate static roles, check root credentials, replace dropped users, and remove users that were leased after the backup`,
  ]
}
