/** Prevents a value from being written to the wrong team's entry when two teams use the same ID. */
import { mapBounded } from '../../base/concurrency/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { isCopy, objectPath, teamFolders } from '../../hub/index.ts'
import { readSecretVersions } from '../../vault/index.ts'
import { capabilitiesOn, unlessDenied } from '../apply/index.ts'
import { type Entry, isLive, titleOf } from './entry.ts'
import type { Session } from './find.ts'
import { plenum } from '../../base/findings/command-line.ts'

/**
 * Throws if several teams have an entry with this ID, and the token can write to more than one of them.
 *
 * This stops one team from capturing another team's secret. Suppose team B has an undeclared entry `db`, and team A
 * adds `db` to plenum.yaml. Without this check, the next password meant for B's entry would be written to A's.
 * @throws {CommandError | VaultError}
 */
export async function requireOneOwner(session: Session, entry: Entry): Promise<void> {
  const { hub, client, mount, signal, team } = session
  if (team !== undefined && team === entry.project) return
  const { kind, id, declared } = entry
  if (hub.teams !== 'apart' || declared === undefined || kind === 'secret') return
  const paths = teamFolders(hub)
    .map((team) => objectPath(hub.vault, kind, id, team))
    .filter((path) => path !== entry.path)
  // Test a made-up path, to learn whether the token can write to a team's whole folder. The entry's real path would be
  // misleading: a pipeline that shares the entry can write its copy there, without access to the rest of the folder.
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
      hint: `choose the entry in the web UI, use a token that can write to only one team's folder, or change the declared entry's ID with ${plenum('rename')}`,
    },
  )
}
