/**
 * The rights of one team's pipeline where teams are apart.
 *
 * It writes no policy and no role, not even its own: it could open the folders of others to its workers. Outside of its
 * folders it writes only the copies of what it shares, each by its whole path, so that it cannot plant an id for others.
 */
import { CI_ON_ENTRIES, entryRules, mayRead, MOUNT_RULES, POLICIES, ROLES, sourceRules } from './access-policies.ts'
import type { Hub } from './hub.ts'
import { foldersOfProject } from './layout.ts'
import type { PolicyRule } from './policy-text.ts'

/** The life of a secret-id with which a pipeline verifies its team's roles. */
export const BORROWED_FOR = '60s'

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
    ...sourceRules({ ...hub, entries }, folders),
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
