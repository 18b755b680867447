/**
 * Writes each project's catalog (its list of declared entries) and the policies for users to Vault. With these, users
 * can work without a copy of plenum.yaml.
 *
 * Plans do not list the catalogs or these policies. Both are derived from plenum.yaml alone, and a policy grants no
 * access until it is attached to a user.
 */
import { mapBounded } from '../../base/concurrency/index.ts'
import {
  appliedCatalogName,
  catalogFolder,
  catalogOf,
  catalogPath,
  grantPolicies,
  type Hub,
  isGrantPolicy,
  projectsLeftOut,
  vaultNameOf,
  withoutCopies,
} from '../../hub/index.ts'
import { isIndexName, WHOLE_HUB } from '../../hub/entry-index.ts'
import { sensitive } from '../../base/sensitive/index.ts'
import {
  againAfterLostAnswer,
  deletePolicy,
  deleteSecret,
  listAllSecrets,
  listPolicies,
  readPolicy,
  readSecret,
  type VaultClient,
  VaultError,
  writePolicy,
  writeSecret,
} from '../../vault/index.ts'
import { readOccupied } from './occupied.ts'
import { isMarkedPolicy } from './read-access.ts'
import { unlessDenied } from './unreadable.ts'

interface CatalogOptions {
  /** If set, only this project's catalog is written. */
  readonly project?: string | undefined
  /**
   * True if the entries were just applied. If the run covers all projects, it then also stores a trusted copy of each
   * project's entry list. No team may write these copies.
   */
  readonly isApplied?: boolean | undefined
  /**
   * The teams that have given up an entry that is still waiting to move to its new owner. For these teams, the trusted
   * copy of the entry list is left unchanged (see applied-catalog.ts).
   */
  readonly handingOver?: readonly string[] | undefined
  readonly signal: AbortSignal
}

/** @throws {VaultError} */
export async function publishCatalogs(
  client: VaultClient,
  hub: Hub,
  { project, isApplied = false, handingOver = [], signal }: CatalogOptions,
): Promise<void> {
  const { mount } = hub.vault
  const hasCopies = isApplied && project === undefined && hub.teams !== undefined
  const leftOut = projectsLeftOut(hub)
  const wanted = new Map(
    hub.projects
      .filter(({ name }) => (project === undefined || name === project) && !leftOut.has(name))
      .flatMap((one) => {
        const own = vaultNameOf(hub, one.name)
        const names = hasCopies && !handingOver.includes(own) ? [own, appliedCatalogName(own)] : [own]
        return catalogOf(hub, one).flatMap((part, index) =>
          names.map((name) => [catalogPath(hub.name, name, index + 1), JSON.stringify(part)] as const),
        )
      }),
  )
  await mapBounded([...wanted], client.pace, async ([path, json]) => {
    const there = await readSecret(client, mount, path, { signal })
    // Skip the write if nothing changed, unless Vault has scheduled the current version for deletion. A new version
    // gets a later deletion date, or none.
    if (there.kind === 'found' && there.expiresAt === undefined && there.data.reveal()['json'] === json) return
    try {
      await writeSecret(client, mount, path, sensitive({ json }), there.kind === 'absent' ? 0 : there.version, signal)
    } catch (error) {
      // Ignore a conflict: a concurrent apply has just written the catalog, and its version is equally valid.
      if (!(error instanceof VaultError) || error.code !== 'vault-cas-mismatch') throw error
    }
  })
  if (project !== undefined) return
  const folder = catalogFolder(hub.name)
  const skipped = [...leftOut].map((name) => vaultNameOf(hub, name))
  const kept = [...skipped, ...[...skipped, ...handingOver].map(appliedCatalogName)]
  const indexed = new Set([WHOLE_HUB, ...hub.projects.map(({ name }) => vaultNameOf(hub, name))])
  for (const name of await listAllSecrets(client, mount, folder, { concurrency: client.pace, signal })) {
    if (!isApplied && name.startsWith(appliedCatalogName(''))) continue
    if (isIndexName(name) && indexed.has(name.slice(0, name.indexOf('/')))) continue
    if (kept.some((one) => `${name}/`.startsWith(`${one}/`))) continue
    const path = `${folder}/${name}`
    if (!wanted.has(path) && (await readSecret(client, mount, path, { signal })).kind === 'found')
      await againAfterLostAnswer(() => deleteSecret(client, mount, path, signal))
  }
}

/**
 * Writes the policies for users, but never overwrites a policy that Plenum does not manage. Returns the names that were
 * skipped for this reason. If Vault denies a write, this function still writes the other policies, and returns
 * `hidden`.
 * @throws {VaultError}
 */
export async function publishPolicies(
  client: VaultClient,
  hub: Hub,
  project: string | undefined,
  signal: AbortSignal,
): Promise<string[] | 'hidden'> {
  const wanted = grantPolicies(withoutCopies(hub, await readOccupied(client, hub, hub.entries, signal)), project)
  const listed = (await listPolicies(client, signal)).filter((name) =>
    project === undefined ? isGrantPolicy(hub, name) : wanted.has(name),
  )
  const taken = await mapBounded([...new Set([...wanted.keys(), ...listed])], client.pace, async (name) => {
    const text = wanted.get(name)
    const there = listed.includes(name) ? await readPolicy(client, name, signal) : undefined
    if (there !== undefined && !isMarkedPolicy(hub, there)) return text === undefined ? [] : [name]
    if (there?.trimEnd() === text?.trimEnd()) return []
    const write = () =>
      text === undefined ? deletePolicy(client, name, signal) : writePolicy(client, name, text, signal)
    return (await unlessDenied(() => againAfterLostAnswer(write))) === 'hidden' ? 'hidden' : []
  })
  return taken.includes('hidden') ? 'hidden' : taken.flat()
}
