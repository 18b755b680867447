/**
 * Writes two things to Vault, so that users can work without a copy of plenum.yaml: each project's catalog (its list of
 * declared entries), and the policies for users.
 *
 * Plans do not list these writes, because they need no separate review. Their content comes from plenum.yaml alone, and
 * a policy grants no access until it is attached to a user.
 */
import { mapBounded } from '../../base/concurrency/index.ts'
import {
  appliedCatalogName,
  catalogFolder,
  catalogOf,
  catalogPath,
  grantPolicy,
  grantPolicyText,
  grantsOf,
  type Hub,
  isGrantPolicy,
  projectsLeftOut,
  vaultNameOf,
  withoutCopies,
} from '../../hub/index.ts'
import { isIndexName, WHOLE_HUB } from '../../hub/formats/entry-index.ts'
import { sensitive } from '../../base/sensitive/index.ts'
import {
  againAfterLostAnswer,
  deleteSecret,
  listAllSecrets,
  listPolicies,
  readPolicy,
  readSecret,
  type VaultClient,
  VaultError,
  writeSecret,
} from '../../vault/index.ts'
import { readOccupied } from './occupied.ts'
import { isMarkedPolicy } from './read-access.ts'
import { capabilitiesOn, unlessDenied } from './unreadable.ts'
import { changePolicies } from './write-policy.ts'
import { POLICIES } from '../../hub/access/access-policies.ts'

interface CatalogOptions {
  /** If set, only this project's catalog is written. */
  readonly project?: string | undefined
  /**
   * True if the entries were just applied. After an apply of all projects, `publishCatalogs` also stores a trusted copy
   * of each project's entry list. No team may write these copies.
   */
  readonly isApplied?: boolean | undefined
  /**
   * The teams with an unfinished hand-over: the team no longer declares an entry, but the entry has not moved to its
   * new owner yet. For these teams, the trusted copy of the entry list is left unchanged (see applied-catalog.ts).
   */
  readonly handingOver?: readonly string[] | undefined
  /** The result of `allowsAnyId`. Default false. */
  readonly anyId?: boolean
  /** Keeps the user policies of undeclared projects. Default false. */
  readonly keepsUndeclared?: boolean | undefined
  readonly signal: AbortSignal
}

/** @throws {VaultError} */
export async function publishCatalogs(
  client: VaultClient,
  hub: Hub,
  { project, isApplied = false, handingOver = [], anyId, signal }: CatalogOptions,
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
        return catalogOf(hub, one, anyId).flatMap((part, index) =>
          names.map((name) => [catalogPath(hub.name, name, index + 1), JSON.stringify(part)] as const),
        )
      }),
  )
  await mapBounded([...wanted], client.pace, async ([path, json]) => {
    const there = await readSecret(client, mount, path, { signal })
    // Skip the write if nothing changed. If Vault has scheduled the current version for deletion, write anyway, so that
    // a fresh version replaces it.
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
 * Writes the policies for users. An existing policy that Plenum does not manage is skipped. A denied write does not
 * stop the other writes.
 *
 * Returns `hidden` if the token may not make a write. Otherwise, returns the names of the skipped policies.
 * @throws {VaultError}
 */
export async function publishPolicies(
  client: VaultClient,
  hub: Hub,
  { project, anyId, keepsUndeclared, signal }: CatalogOptions,
  onProgress?: (done: number, total: number) => void,
): Promise<string[] | 'hidden'> {
  const granting = withoutCopies(hub, await readOccupied(client, hub, hub.entries, signal))
  const grants = grantsOf(hub).filter((grant) => project === undefined || grant.project === project)
  const wanted = new Map(grants.map((grant) => [grantPolicy(hub, grant), grant]))
  const listed = (await listPolicies(client, signal)).filter((name) =>
    project === undefined && !keepsUndeclared ? isGrantPolicy(hub, name) : wanted.has(name),
  )
  const names = [...new Set([...wanted.keys(), ...listed])]
  const may = await capabilitiesOn(
    client,
    names.map((name) => `${POLICIES}/${name}`),
    signal,
  )
  const taken = await changePolicies({ client, hub, signal }, (edit) =>
    mapBounded(names, client.pace, async (name, index) => {
      onProgress?.(index, names.length)
      const grant = wanted.get(name)
      // Build each text only when it is needed. Together, they can take hundreds of megabytes.
      const text = grant && grantPolicyText(granting, grant, undefined, anyId)
      if (may(`${POLICIES}/${name}`, 'create', 'update', 'delete') === false) {
        // Nobody has a role in a project whose policies do not exist yet.
        if (grant?.project !== undefined && !listed.includes(name)) return []
        const there = await unlessDenied(() => readPolicy(client, name, signal))
        return there?.trimEnd() === text?.trimEnd() ? [] : 'hidden'
      }
      const now = await unlessDenied(() =>
        edit(name, (there) => (there === undefined || isMarkedPolicy(hub, there) ? text : there)),
      )
      if (now === 'hidden') return now
      return text === undefined || now === text ? [] : [name]
    }),
  )
  return taken.includes('hidden') ? 'hidden' : taken.flat()
}
