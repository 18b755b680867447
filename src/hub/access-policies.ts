/**
 * The rules of each policy that a hub has in Vault. Each reader gets the fewest rights that it can work with.
 *
 * Two traps of Vault shape what follows:
 *
 * - Vault compares the names of policies and roles in lower case, but not the paths in policies: a deny for
 *   `…/plenum-x-ci` does not cover `…/PLENUM-X-CI`, which is the same policy. So nothing here relies on a deny: the
 *   rules name what may be written.
 * - `auth/approle/role/plenum-x-*` also covers `…/role/plenum-x-airflow/secret-id`, and no rule with `+` takes
 *   precedence over it. Whoever may write roles by prefix can therefore make their secret-ids. So the rules of CI give
 *   each role by its whole name.
 */
import { outsideRefusal } from './allow-list.ts'
import { OBJECT_KINDS, objectFolder, optionKey, ownFolder, projectFolder } from './layout.ts'
import type { Hub } from './hub.ts'
import type { PolicyRule } from './policy-text.ts'

export const AUTH_MOUNT = 'approle'
export const ROLES: string = `auth/${AUTH_MOUNT}/role`
export const POLICIES = 'sys/policies/acl'

/** The beginning of the names of the hub's policies and roles. A policy and its role have the same name. */
export function namePrefix(hub: Pick<Hub, 'name'>): string {
  return `plenum-${hub.name}-`
}

/**
 * Airflow may read anything in the folders of connections and variables, declared or not: a missing secret is then a
 * 404, and Airflow goes on to the next backend. After a 403 it logs an error, and from provider 4.8.1 on logs in once
 * more for nothing. It may do nothing else there: the backend never lists and never looks at metadata.
 *
 * `teams` are the folders that it reads; `undefined` stands for the common one.
 */
export function airflowRules(hub: Hub, teams: readonly (string | undefined)[]): PolicyRule[] {
  const { vault, airflow } = hub
  return [
    ...teams.flatMap((team) =>
      OBJECT_KINDS.map(
        (kind): PolicyRule => ({
          path: { below: `${vault.mount}/data/${objectFolder(vault, kind, team)}` },
          capabilities: ['read'],
          why: `${kind}s; a miss is 404, not 403`,
        }),
      ),
    ),
    ...[...airflow.options].map(([option, secret]) =>
      mayRead(`${vault.mount}/data/${vault.projects}/${optionKey(hub, secret)}`, `Airflow's own option ${option}`),
    ),
  ]
}

export function projectRules(hub: Hub, project: string): PolicyRule[] {
  const { vault } = hub
  const folder = projectFolder(hub, project)
  return [
    { path: { below: `${vault.mount}/data/${folder}` }, capabilities: ['read'], why: "the project's own secrets" },
  ]
}

/**
 * The rights that `plan` and `apply` need day to day. CI can neither enable engines nor make credentials, nor change
 * its own policy or the operator's. So the operator makes the first apply, and the one after a project was added or
 * removed.
 *
 * `writable` are the names of the policies that CI may write: those of Airflow and of the declared projects. CI may
 * write the roles of the same names as well, but only their settings: it cannot choose a role_id or turn
 * `bind_secret_id` off, because it could then log in as one of them without a secret-id.
 *
 * So CI decides what Airflow and the projects may read, and can log in as none of them.
 */
export function ciRules(hub: Hub, writable: readonly string[], roleSettings: readonly string[]): PolicyRule[] {
  const prefix = namePrefix(hub)
  const parameters = Object.fromEntries(
    roleSettings.map((name) => [name, name === 'bind_secret_id' ? true : 'any'] as const),
  )
  return [
    ...stateRules(hub),
    ...entryRules(hub.vault.mount, foldersOf(hub), CI_ON_ENTRIES),
    { path: { startingWith: `${POLICIES}/${prefix}` }, capabilities: ['read'], why: "compare the hub's policies" },
    { path: { startingWith: `${ROLES}/${prefix}` }, capabilities: ['read'], why: "compare the hub's roles" },
    ...writable.flatMap((name): PolicyRule[] => [
      {
        path: { exact: `${POLICIES}/${name}` },
        capabilities: ['create', 'read', 'update', 'delete'],
        why: `policy ${name}`,
      },
      {
        path: { exact: `${ROLES}/${name}` },
        capabilities: ['create', 'read', 'update', 'delete'],
        parameters,
        why: `role ${name}: its settings, not its secret-ids`,
      },
    ]),
  ]
}

/**
 * The rights of `plenum sync`, which follows Airflow's database: it writes connections and variables, and softly
 * deletes what it made. It has no rights on projects' secrets, policies or roles. It may make its own key once and
 * never replace it.
 */
export function syncRules(hub: Hub): PolicyRule[] {
  const { mount, connections, variables } = hub.vault
  return [
    ...entryRules(mount, [connections, variables], SYNC_ON_ENTRIES),
    {
      path: { exact: `${mount}/data/${ownFolder(hub)}/sync` },
      capabilities: ['create', 'read'],
      why: 'the key of its digests',
    },
  ]
}

/**
 * The rights of a person who runs the hub: those of CI, and those that CI must not have. It can rewrite its own
 * policy, so it administers the whole Vault. The list is short only to prevent mistakes; `confinement.ts` makes it a limit.
 *
 * Left out are removing a mount or an auth method, and deleting metadata (`destroy` removes the data and leaves the
 * trace). Only the metadata of clean-up records may be deleted, as these are Plenum's own.
 */
export function operatorRules(hub: Hub): PolicyRule[] {
  const { mount } = hub.vault
  const prefix = namePrefix(hub)
  return [
    ...stateRules(hub),
    ...entryRules(mount, [...foldersOf(hub), ownFolder(hub)], OPERATOR_ON_ENTRIES),
    {
      path: { below: `${mount}/metadata/${ownFolder(hub)}/undo` },
      capabilities: ['create', 'read', 'update', 'delete', 'list'],
      why: 'remove the record of a clean-up that nobody will undo',
    },
    { path: { exact: `sys/mounts/${mount}` }, capabilities: ['create', 'read', 'update'], why: 'enable the KV engine' },
    {
      path: { exact: `sys/auth/${AUTH_MOUNT}` },
      capabilities: ['create', 'read', 'update', 'sudo'],
      why: 'enable AppRole; sudo, as Vault asks for it',
    },
    {
      path: { startingWith: `${POLICIES}/${prefix}` },
      capabilities: ['create', 'read', 'update', 'delete'],
      why: "the hub's policies",
    },
    {
      path: { startingWith: `${ROLES}/${prefix}` },
      capabilities: ['create', 'read', 'update', 'delete', 'list'],
      why: "the hub's roles, their role-ids and secret-ids, these also by accessor",
    },
    {
      path: { exact: 'auth/token/lookup-accessor' },
      capabilities: ['create', 'update'],
      why: 'whose token an accessor of the audit log was',
    },
    {
      path: { exact: 'sys/audit' },
      capabilities: ['read', 'sudo'],
      why: 'see which audit devices are on; sudo, as Vault asks for it',
    },
    mayRead('sys/plenum/status', 'how the embedded server does; no other Vault has it'),
  ]
}

/**
 * The rights on roles of other auth methods than AppRole. CI may only compare them: whoever writes such a role decides
 * whom it admits, and could admit himself.
 */
export function platformRoleRules(hub: Hub, mounts: readonly string[], rights: 'read' | 'write'): PolicyRule[] {
  return mounts.flatMap((mount): PolicyRule[] => [
    { path: { exact: `auth/${mount}/config` }, capabilities: ['read'], why: `see whether auth/${mount} is configured` },
    { path: { exact: `auth/${mount}/role` }, capabilities: ['list'], why: 'names of its roles' },
    {
      path: { startingWith: `auth/${mount}/role/${namePrefix(hub)}` },
      capabilities: rights === 'read' ? ['read'] : ['create', 'read', 'update', 'delete'],
      why: "the hub's roles there: whom they admit",
    },
  ])
}

/**
 * Rights to see what is there: engines, auth methods, names of policies and roles, and what entries are copied from.
 */
function stateRules(hub: Hub): PolicyRule[] {
  return [
    ...MOUNT_RULES,
    { path: { exact: POLICIES }, capabilities: ['list'], why: 'names of policies' },
    { path: { exact: ROLES }, capabilities: ['list'], why: 'names of roles' },
    ...sourceRules(hub, foldersOf(hub)),
  ]
}

/** Vault cannot limit these to the tokens of one hub. */
export const REVOKING_RULES: readonly PolicyRule[] = [
  {
    path: { startingWith: 'auth/token/accessors' },
    capabilities: ['list', 'sudo'],
    why: "find a revoked role's tokens",
  },
  { path: { exact: 'auth/token/revoke-accessor' }, capabilities: ['update'], why: 'and end them' },
]

export const LOCKOUT_RULES: readonly PolicyRule[] = [
  {
    path: { exact: `sys/auth/${AUTH_MOUNT}/tune` },
    capabilities: ['update', 'sudo'],
    why: 'turn lockout off after enabling AppRole',
  },
  { path: { exact: 'sys/locked-users' }, capabilities: ['read'], why: 'see whether a role is locked out' },
]

/** Vault cannot limit this to one hub either. */
export const WRITERS_RULE: PolicyRule = {
  path: { below: 'identity/entity/id' },
  capabilities: ['read'],
  why: 'name the role that wrote a version',
}

export const MOUNT_RULES: readonly PolicyRule[] = [
  mayRead('sys/mounts', 'see which engines are mounted'),
  mayRead('sys/auth', 'see which auth methods are enabled'),
]

export const SOURCE = 'a value is copied from here'

/** Rights to read what entries take values from, as far as it lies outside of `folders`. */
export function sourceRules(hub: Hub, folders: readonly string[]): PolicyRule[] {
  const { vault, entries } = hub
  const sources = entries.flatMap(({ project, fields }) =>
    [...fields.values()].flatMap((one) =>
      one.kind === 'vault' && outsideRefusal(hub, project, one.path) === undefined ? [one.path] : [],
    ),
  )
  return [...new Set(sources)]
    .filter((path) => !folders.some((folder) => path.startsWith(`${folder}/`)))
    .sort()
    .map((path) => mayRead(`${vault.mount}/data/${path}`, SOURCE))
}

export function mayRead(exact: string, why: string): PolicyRule {
  return { path: { exact }, capabilities: ['read'], why }
}

/** The rights on an entry, for each part of the KV API that leads to it. */
export type OnEntries = readonly (Pick<PolicyRule, 'capabilities' | 'parameters' | 'why'> & {
  readonly api: 'data' | 'metadata' | 'delete' | 'undelete' | 'destroy' | 'subkeys' | 'detailed-metadata'
})[]

export const CI_ON_ENTRIES: OnEntries = [
  {
    api: 'data',
    capabilities: ['create', 'read', 'update'],
    why: 'write new versions, never delete by chance the newest',
  },
  {
    api: 'metadata',
    capabilities: ['create', 'read', 'update', 'list'],
    // Writing `max_versions` or `delete_version_after` could make old versions vanish.
    parameters: { custom_metadata: 'any' },
    why: 'list entries and mark them as managed',
  },
  { api: 'delete', capabilities: ['create', 'update'], why: 'soft delete of one version, which can be undone' },
]

/**
 * The rights of CI, and `patch` on the metadata: sync changes its record of an object key by key, so that two writers
 * at once do not overwrite each other's keys.
 */
const SYNC_ON_ENTRIES: OnEntries = CI_ON_ENTRIES.map((rights) =>
  rights.api === 'metadata'
    ? {
        ...rights,
        capabilities: ['create', 'read', 'update', 'patch', 'list'],
        // Sync writes `cas_required: false` to make the metadata of a new entry. That is the default, so it changes no
        // setting.
        parameters: { custom_metadata: 'any', cas_required: false },
        why: 'list entries, mark them, and keep the record of what was synced',
      }
    : rights,
)

const OPERATOR_ON_ENTRIES: OnEntries = [
  { api: 'data', capabilities: ['create', 'read', 'update', 'delete'], why: 'entries' },
  { api: 'metadata', capabilities: ['create', 'read', 'update', 'list'], why: 'list entries, see their versions' },
  { api: 'delete', capabilities: ['create', 'update'], why: 'soft delete of versions' },
  { api: 'undelete', capabilities: ['create', 'update'], why: 'bring deleted versions back' },
  { api: 'destroy', capabilities: ['create', 'update'], why: 'remove versions for good, after a leak' },
]

export function entryRules(mount: string, folders: readonly string[], rights: OnEntries): PolicyRule[] {
  return folders.flatMap((folder) =>
    rights.map(({ api, ...rest }): PolicyRule => ({ path: { below: `${mount}/${api}/${folder}` }, ...rest })),
  )
}

export function foldersOf({ vault }: Hub): string[] {
  return [vault.connections, vault.variables, vault.projects]
}
