/**
 * Finds entries whose project or sharing differs between plenum.yaml and the catalogs in Vault. Only an apply may
 * change these. Otherwise `add` or `import` in an outdated checkout would give an entry back to a team that lost it.
 */
import { mapBounded } from '../../base/concurrency/index.ts'
import { catalogFolder, type DeclaredEntry, type Hub, isProjectName, vaultNameOf } from '../../hub/index.ts'
import { listSecrets, type VaultClient } from '../../vault/index.ts'
import { readCatalog, unlessDenied } from '../apply/index.ts'

interface AccessOptions {
  readonly client: VaultClient
  readonly signal: AbortSignal
  /** Limits the result to the entries that this project's catalog and user policies name. */
  readonly project?: string | undefined
}

/** @throws {VaultError} */
export async function readUnappliedAccess(hub: Hub, options: AccessOptions): Promise<DeclaredEntry[]> {
  const { client, signal, project } = options
  const isNamed = ({ project: owner, sharedWith = [] }: DeclaredEntry): boolean =>
    project === undefined ||
    project === owner ||
    (hub.teams !== 'apart' && (sharedWith === 'all' || sharedWith.includes(project)))
  const entries = hub.entries.filter(isNamed)
  const sharingByTeam = new Map<string, ReadonlyMap<string, string>>()
  const read = (teams: readonly string[]): Promise<unknown> =>
    mapBounded([...new Set(teams)], client.pace, async (team) => {
      if (sharingByTeam.has(team)) return
      const catalog = (await readCatalog(client, hub, team, signal)) ?? []
      sharingByTeam.set(team, new Map(catalog.map((one) => [one.path, sharingOf(one)])))
    })
  const applied = (entry: DeclaredEntry): string | undefined =>
    sharingByTeam.get(vaultNameOf(hub, entry.project))?.get(entry.path)

  await read(entries.map((entry) => vaultNameOf(hub, entry.project)))
  // An entry that its project's catalog lacks may have moved, even to a project that this checkout does not know.
  if (entries.some((entry) => applied(entry) === undefined)) {
    const listed = await unlessDenied(() => listSecrets(client, hub.vault.mount, catalogFolder(hub.name), signal))
    if (listed !== 'hidden') await read(listed.filter(isProjectName))
  }
  const published = new Set([...sharingByTeam.values()].flatMap((sharing) => [...sharing.keys()]))
  return entries.filter((entry) => published.has(entry.path) && applied(entry) !== sharingOf(entry))
}

function sharingOf({ sharedWith = [] }: Pick<DeclaredEntry, 'sharedWith'>): string {
  return JSON.stringify(Array.isArray(sharedWith) ? sharedWith.map(String).sort() : sharedWith)
}
