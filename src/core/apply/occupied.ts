/**
 * Finds occupied paths. Sharing an entry with a team copies the entry into that team's folder. The copy's path is
 * occupied if the team already stores an unrelated entry there.
 *
 * A plan of the whole hub excludes occupied paths from the policies. Code that writes a team's policies without making
 * such a plan must exclude them too.
 */
import { mapBounded } from '../../base/concurrency/index.ts'
import {
  type DeclaredEntry,
  grantedCopies,
  type Hub,
  objectPath,
  teamCiName,
  vaultNameOf,
  isUnchangedCopy,
} from '../../hub/index.ts'
import { readPolicy, readSecretVersions, type VaultClient } from '../../vault/index.ts'
import { stateOf } from '../../vault/kv2-history.ts'
import { unlessDenied } from './unreadable.ts'

/**
 * Returns the paths where a shared entry should be copied, but where another team already stores its own entry.
 * Unreadable paths are included. A path is not checked if the sharing team's pipeline already has access to it.
 * @throws {VaultError}
 */
export async function readOccupied(
  client: VaultClient,
  hub: Hub,
  entries: readonly DeclaredEntry[],
  signal: AbortSignal,
): Promise<string[]> {
  const copies = entries.flatMap(({ kind, id, project, copies: paths = [] }) => {
    const team = vaultNameOf(hub, project)
    return paths.flatMap((path) =>
      kind === 'secret' || path === objectPath(hub.vault, kind, id, team) ? [] : { project, path },
    )
  })
  const granted = await readGrantedCopies(client, hub, new Set(copies.map(({ project }) => project)), signal)
  const unchecked = copies.filter(({ project, path }) => {
    const paths = granted.get(project)
    return paths === 'hidden' || paths?.has(path) !== true
  })
  const found = await mapBounded(unchecked, client.pace, async ({ path }) => {
    const stored = await unlessDenied(() => readSecretVersions(client, hub.vault.mount, path, signal))
    if (stored === 'hidden') return [path]
    if (stored === undefined || stored.versions.every((one) => stateOf(one) !== 'kept')) return []
    return isUnchangedCopy(stored.customMetadata, stored.currentVersion) ? [] : [path]
  })
  return found.flat()
}

/**
 * Returns, for each project, the paths of the copies that the project's pipeline may access. The paths are taken from
 * the pipeline's current policy.
 * @throws {VaultError}
 */
export async function readGrantedCopies(
  client: VaultClient,
  hub: Hub,
  projects: ReadonlySet<string>,
  signal: AbortSignal,
): Promise<Map<string, ReadonlySet<string> | 'hidden'>> {
  const granted = await mapBounded([...projects], client.pace, async (project) => {
    const policy = await unlessDenied(() => readPolicy(client, teamCiName(hub, vaultNameOf(hub, project)), signal))
    return [project, policy === 'hidden' ? policy : grantedCopies(hub, policy ?? '')] as const
  })
  return new Map(granted)
}
