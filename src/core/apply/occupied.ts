/**
 * Finds occupied paths. Sharing an entry with a team copies the entry into that team's folder. The destination path is
 * occupied if the team already stores an unrelated entry there.
 *
 * The sharing team's policies must not grant access to occupied paths. A plan that covers all projects excludes them
 * automatically. Any other code that writes a team's policies must exclude them too.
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
 * Sharing an entry copies it into another team's folder. Returns the destination paths that already contain an
 * unrelated entry, or that cannot be read. Only new destinations are checked: a path is skipped if the sharing team's
 * pipeline already has access to it.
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
 * A project shares an entry by copying it into other teams' folders. For each project, returns the paths in those
 * folders that the project's pipeline may currently write.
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
