/**
 * Finds the paths of declared copies at which another team has an entry of its own. Whatever writes a team's policies
 * without comparing every entry has to leave these out, as a plan of the whole hub does.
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

/** Looks only at paths that the owner's pipeline has no right on yet. One that may not be read counts. @throws {VaultError} */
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

/** For each project, the copies that the policy of its pipeline opens now. @throws {VaultError} */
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
