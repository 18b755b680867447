/**
 * The permissions of a team's CI pipeline when teams are isolated.
 *
 * The pipeline cannot write any policy or role. With that permission, it could give the team's workers access to other
 * teams' folders.
 *
 * Sharing an entry copies it into the folders of the teams that use it. Outside its team's folders, the pipeline can
 * write only these copies. The policy lists each copy by its exact path, so the pipeline cannot plant new ids for other
 * teams to read.
 *
 * When another team shares an entry, the pipeline can read only the copy. Access to the owner's path would also reveal
 * the versions from before the entry was shared, because Vault cannot restrict access by version.
 */
import { CI_ON_ENTRIES, entryRules, mayRead, MOUNT_RULES, POLICIES, ROLES, sourceRules } from './access-policies.ts'
import type { Hub } from '../hub.ts'
import { foldersOfProject, objectPath, SHARED, vaultNameOf } from '../layout.ts'
import type { PolicyRule } from './policy-text.ts'
import { entriesOfProject } from '../entry-groups.ts'

/** The TTL of the secret IDs that a pipeline uses to verify its team's roles. */
export const VERIFY_SECRET_ID_TTL = '60s'

const SHARED_SOURCE = 'a value is copied from this shared copy'

interface TeamRoles {
  /** The name of the pipeline's role. */
  readonly own: string
  /** The role names of the team's workers and services. */
  readonly readers: readonly string[]
  /** The mounts of the auth methods in which this hub has roles. AppRole is not included. */
  readonly mounts: readonly string[]
}

export function teamCiRules(hub: Hub, project: string, { own, readers, mounts }: TeamRoles): PolicyRule[] {
  const { mount } = hub.vault
  const folders = foldersOfProject(hub, project)
  const entries = entriesOfProject(hub.entries, project)
  const copies = entries.flatMap((entry) => entry.copies ?? []).sort()
  return [
    ...MOUNT_RULES,
    ...entryRules(mount, folders, CI_ON_ENTRIES),
    ...copies.flatMap((path) =>
      CI_ON_ENTRIES.map(({ api, ...permissions }) => ({
        ...permissions,
        path: { exact: `${mount}/${api}/${path}` },
        why: 'a copy',
      })),
    ),
    ...sourceRules({ ...hub, entries }, [...folders, hub.vault.connections, hub.vault.variables]),
    ...[...sharedSources(hub, project).values()]
      .filter((path) => !folders.some((folder) => path.startsWith(`${folder}/`)))
      .sort()
      .map((path) => mayRead(`${mount}/data/${path}`, SHARED_SOURCE)),
    ...[own, ...readers].flatMap((name) =>
      [POLICIES, ROLES, ...mounts.map((at) => `auth/${at}/role`)].map((at) => mayRead(`${at}/${name}`, 'compare it')),
    ),
    ...readers.flatMap((name): PolicyRule[] => [
      mayRead(`${ROLES}/${name}/role-id`, 'verify as this role'),
      {
        path: { exact: `${ROLES}/${name}/secret-id` },
        capabilities: ['create', 'update'],
        parameters: { ttl: VERIFY_SECRET_ID_TTL },
        required: ['ttl'],
        why: 'verify as this role, with a secret-id that ends after a minute',
      },
    ]),
  ]
}

/**
 * Finds the shared entries of other teams that this project's `vault` references point to. Maps the path in the owner's
 * folder to the path of the copy that this project can read.
 */
export function sharedSources(hub: Hub, project: string): Map<string, string> {
  if (hub.teams !== 'apart') return new Map()
  const sources = new Set(
    hub.entries.flatMap((entry) =>
      entry.project === project
        ? [...entry.fields.values()].flatMap((one) => (one.kind === 'vault' ? one.path : []))
        : [],
    ),
  )
  return new Map(
    hub.entries.flatMap(({ kind, id, path, copies = [], project: owner }) => {
      if (kind === 'secret' || owner === project || !sources.has(path)) return []
      const readable = [vaultNameOf(hub, project), SHARED].map((team) => objectPath(hub.vault, kind, id, team))
      const copy = readable.find((one) => copies.includes(one))
      return copy === undefined ? [] : [[path, copy] as const]
    }),
  )
}

/** Reads a team's pipeline policy and returns the paths that it grants for copies of shared entries. */
export function grantedCopies({ vault }: Hub, policy: string): ReadonlySet<string> {
  const start = `path "${vault.mount}/delete/`
  return new Set(
    policy
      .split('\n')
      .flatMap((line) => (line.startsWith(start) ? (line.slice(start.length).split('"')[0] ?? []) : [])),
  )
}
