/** Keeps a value from going to the wrong team where two teams have an entry with the same id. */
import { mapBounded } from '../../base/concurrency/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { isCopy, objectPath, teamFolders } from '../../hub/index.ts'
import { readSecretVersions } from '../../vault/index.ts'
import { rightsOn, unlessDenied } from '../apply/index.ts'
import { type Entry, isLive, titleOf } from './entry.ts'
import type { Session } from './find.ts'

/**
 * A team can declare the id of an entry that another team has not declared, and would then get the next value that is
 * typed for that id. A token that may change only one of the two cannot mean the other.
 * @throws {CommandError | VaultError}
 */
export async function requireOneOwner({ hub, client, mount, signal }: Session, entry: Entry): Promise<void> {
  const { kind, id, declared } = entry
  if (hub.teams !== 'apart' || declared === undefined || kind === 'secret') return
  const paths = teamFolders(hub)
    .map((team) => objectPath(hub.vault, kind, id, team))
    .filter((path) => path !== entry.path)
  // A team's pipeline may write its copies, but never a whole folder of another team.
  const beside = (path: string): string => `${mount}/data/${path}/any`
  const may = await rightsOn(client, paths.map(beside), signal)
  const open = paths.filter((path) => may(beside(path), 'create', 'update', 'patch') !== false)
  const found = await mapBounded(open, client.pace, async (path) => {
    const stored = await unlessDenied(() => readSecretVersions(client, mount, path, signal))
    return stored !== 'hidden' && isLive(stored) && !isCopy(stored?.customMetadata ?? {}) ? [path] : []
  })
  const [other] = found.flat()
  if (other === undefined) return
  throw new CommandError('entry-ambiguous', visible(`${titleOf(entry)} is at ${entry.path}, and another at ${other}`), {
    hint: "use the web UI or the team's own login; or give the declared one another id with `plenum rename`",
  })
}
