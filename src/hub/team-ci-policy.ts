/**
 * The rights of one team's pipeline where teams are apart.
 *
 * It writes no policy and no role, not even its own: it could open the folders of others to its workers. Outside of its
 * folders it writes only the copies of what it shares, each by its whole path, so that it cannot plant an id for others.
 * It reads no original of another team, because Vault cannot limit a right to the versions since an entry was shared.
 */
import {
  CI_ON_ENTRIES,
  entryRules,
  mayRead,
  MOUNT_RULES,
  POLICIES,
  ROLES,
  SOURCE,
  sourceRules,
} from './access-policies.ts'
import type { Hub } from './hub.ts'
import { foldersOfProject, objectPath, SHARED, vaultNameOf } from './layout.ts'
import type { PolicyRule } from './policy-text.ts'

/** The life of a secret-id with which a pipeline verifies its team's roles. */
export const BORROWED_FOR = '60s'

const SHARED_SOURCE = 'a value is copied from this shared copy'

interface TeamRoles {
  /** The name of the pipeline's role. */
  readonly own: string
  /** The names of the roles of its workers and services. */
  readonly readers: readonly string[]
  /** The auth methods, besides AppRole, that have roles of this hub. */
  readonly mounts: readonly string[]
}

export function teamCiRules(hub: Hub, project: string, { own, readers, mounts }: TeamRoles): PolicyRule[] {
  const { mount } = hub.vault
  const folders = foldersOfProject(hub, project)
  const entries = hub.entries.filter((entry) => entry.project === project)
  const copies = entries.flatMap((entry) => entry.copies ?? []).sort()
  return [
    ...MOUNT_RULES,
    ...entryRules(mount, folders, CI_ON_ENTRIES),
    ...copies.flatMap((path) =>
      CI_ON_ENTRIES.map(({ api, ...rights }) => ({
        ...rights,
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
        parameters: { ttl: BORROWED_FOR },
        required: ['ttl'],
        why: 'verify as this role, with a secret-id that ends after a minute',
      },
    ]),
  ]
}

/** The entries of other teams that a project copies values from: the path of each, and of the project's copy of it. */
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

/**
 * A team's policy without its rights on the shared entries that it copies from. Earlier releases gave these on the
 * original, and a team's pipeline keeps working with that until the whole hub is applied.
 */
export function withoutSharedSources({ vault }: Hub, text: string): { rest: string; hasOriginals: boolean } {
  const blocks = text.trimEnd().split('\n\n')
  const isOnOriginal = (block: string): boolean =>
    [vault.connections, vault.variables].some((folder) =>
      block.startsWith(`# ${SOURCE}\npath "${vault.mount}/data/${folder}/`),
    )
  const rest = blocks.filter((block) => !isOnOriginal(block) && !block.startsWith(`# ${SHARED_SOURCE}\n`))
  return { rest: `${rest.join('\n\n')}\n`, hasOriginals: blocks.some(isOnOriginal) }
}

/** The paths that this policy of a team's pipeline opens as the team's copies. */
export function grantedCopies({ vault }: Hub, policy: string): ReadonlySet<string> {
  const start = `path "${vault.mount}/delete/`
  return new Set(
    policy
      .split('\n')
      .flatMap((line) => (line.startsWith(start) ? (line.slice(start.length).split('"')[0] ?? []) : [])),
  )
}
