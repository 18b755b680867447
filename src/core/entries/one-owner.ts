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
 * this check, team A could declare the ID of an undeclared entry of team B. The next value that someone enters for B's
 * entry would then go to A.
 * @throws {CommandError | VaultError}
 */
export async function requireOneOwner({ hub, client, mount, signal }: Session, entry: Entry): Promise<void> {
  const { kind, id, declared } = entry
  if (hub.teams !== 'apart' || declared === undefined || kind === 'secret') return
  const paths = teamFolders(hub)
    .map((team) => objectPath(hub.vault, kind, id, team))
    .filter((path) => path !== entry.path)
  // Check the permissions on a made-up path below the entry, to learn whether the token may write to the whole team
  // folder. The entry's own path would mislead: a pipeline may write the individual paths where it shares entries with
  // another team.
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
      hint: "use the web UI or a token that is limited to one team, or change the declared entry's ID with `plenum rename`",
    },
  )
}
