/** Prevents a value from being written to the wrong team's entry when two teams use the same ID. */
import { mapBounded } from '../../base/concurrency/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { isCopy, objectPath, teamFolders } from '../../hub/index.ts'
import { readSecretVersions } from '../../vault/index.ts'
import { capabilitiesOn, unlessDenied } from '../apply/index.ts'
import { type Entry, isLive, titleOf } from './entry.ts'
import type { Session } from './find.ts'

/**
 * Throws if several teams have an entry with this ID and the token may write more than one of those entries. Without
 * this check, a team could declare the ID of another team's undeclared entry. The declaring team would then receive the
 * next value that someone enters for that ID. There is no ambiguity if the token may write only one of the entries.
 * @throws {CommandError | VaultError}
 */
export async function requireOneOwner({ hub, client, mount, signal }: Session, entry: Entry): Promise<void> {
  const { kind, id, declared } = entry
  if (hub.teams !== 'apart' || declared === undefined || kind === 'secret') return
  const paths = teamFolders(hub)
    .map((team) => objectPath(hub.vault, kind, id, team))
    .filter((path) => path !== entry.path)
  // Check the permissions on a path under the entry instead of on the entry itself. A team's pipeline may write to the
  // paths of its own copies in another team's folder, but never to the rest of that folder.
  const beside = (path: string): string => `${mount}/data/${path}/any`
  const may = await capabilitiesOn(client, paths.map(beside), signal)
  const open = paths.filter((path) => may(beside(path), 'create', 'update', 'patch') !== false)
  const found = await mapBounded(open, client.pace, async (path) => {
    const stored = await unlessDenied(() => readSecretVersions(client, mount, path, signal))
    return stored !== 'hidden' && isLive(stored) && !isCopy(stored?.customMetadata ?? {}) ? [path] : []
  })
  const [other] = found.flat()
  if (other === undefined) return
  throw new CommandError(
    'entry-ambiguous',
    visible(`${titleOf(entry)} is ambiguous: it exists at both ${entry.path} and ${other}`),
    {
      hint: "use the web UI or the team's own login, or change the declared entry's ID with `plenum rename`",
    },
  )
}
