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
 * Throws if the token may write entries with this ID in more than one team.
 *
 * This stops one team from capturing another team's secret. Suppose team B has an undeclared entry `db`, and team A
 * adds `db` to plenum.yaml. Without this check, the next password meant for B's entry would be written to A's.
 * @throws {CommandError | VaultError}
 */
export async function requireOneOwner({ hub, client, mount, signal }: Session, entry: Entry): Promise<void> {
  const { kind, id, declared } = entry
  if (hub.teams !== 'apart' || declared === undefined || kind === 'secret') return
  const paths = teamFolders(hub)
    .map((team) => objectPath(hub.vault, kind, id, team))
    .filter((path) => path !== entry.path)
  // To learn whether the token may write to a team's whole folder, test a made-up path below the entry. Testing the
  // entry's real path is not enough. A pipeline that shares entries with another team may write those exact paths in
  // that team's folder.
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
