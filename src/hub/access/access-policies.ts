/**
 * The rules of each of a hub's Vault policies. Each client gets the minimum permissions that it needs.
 *
 * The rules work around two pitfalls in Vault:
 *
 * - Policy and role names are case-insensitive, but paths in policies are not: a deny for `…/plenum-x-ci` does not
 *   cover `…/PLENUM-X-CI`, which is the same policy. The rules therefore never rely on a deny, and list what may be
 *   written instead.
 * - `auth/approle/role/plenum-x-*` also covers `…/role/plenum-x-airflow/secret-id`, and no rule with `+` takes
 *   precedence over it. Permission to write roles by prefix therefore includes issuing their secret IDs.
 */
import { outsideRefusal } from '../allow-list.ts'
import { entriesOfProject } from '../entry-groups.ts'
import { OBJECT_KINDS, objectFolder, optionKey, OWN_ROOT, ownFolder, projectFolder } from '../layout.ts'
import type { Hub } from '../hub.ts'
import type { PolicyRule } from './policy-text.ts'
import { isAdminSecret, servedSecrets } from '../rotation-admins.ts'
import { ENV_FOLDERS, isEnvVarEntry } from '../env-var-entry.ts'

export const AUTH_MOUNT = 'approle'
export const ROLES: string = `auth/${AUTH_MOUNT}/role`
export const POLICIES = 'sys/policies/acl'

/** Returns the name prefix of the hub's policies and roles. A policy and its role have the same name. */
export function namePrefix(hub: Pick<Hub, 'name'>): string {
  return `plenum-${hub.name}-`
}

/**
 * Returns the policy rules for Airflow's role.
 *
 * Airflow may read any path in the connection and variable folders, declared or not. A missing secret then returns 404,
 * and Airflow tries its next secrets backend. A 403 would make Airflow log an error and, since provider 4.8.1, log in
 * again needlessly. Nothing else is granted, because Airflow's Vault backend never lists paths or reads metadata.
 *
 * `teams` lists the team folders that Airflow may read. In that list, `undefined` stands for the folder that belongs to
 * no team.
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
      mayRead(`${vault.mount}/data/${vault.projects}/${optionKey(hub, secret)}`, `${OPTION_RULE} ${option}`),
    ),
  ]
}

export const OPTION_RULE = "Airflow's own option"

/** A project that holds a rotation's admin gets its other secrets by name, instead of the folder. */
export function projectRules(hub: Hub, project: string): PolicyRule[] {
  const data = `${hub.vault.mount}/data`
  const why = "the project's own secrets"
  const all = (folder: string): PolicyRule => ({ path: { below: `${data}/${folder}` }, capabilities: ['read'], why })
  if (!entriesOfProject(hub.entries, project).some((one) => isAdminSecret(hub, one)))
    return [all(projectFolder(hub, project))]
  const served = servedSecrets(hub, project)
  return [
    ...served.flatMap((one) => (isEnvVarEntry(one) ? [] : mayRead(`${data}/${one.path}`, why))),
    ...(served.some(isEnvVarEntry) ? ENV_FOLDERS : []).map((folder) => all(`${projectFolder(hub, project)}/${folder}`)),
  ]
}

/**
 * Returns the policy rules that CI needs to run `plenum plan` and `plenum apply`.
 *
 * CI writes no policy and no role. Whoever can merge a DAG also has Airflow's login, and could give that any permission.
 */
export function ciRules(hub: Hub): PolicyRule[] {
  const prefix = namePrefix(hub)
  return [
    ...stateRules(hub),
    ...entryRules(hub.vault.mount, foldersOf(hub), CI_ON_ENTRIES),
    { path: { startingWith: `${POLICIES}/${prefix}` }, capabilities: ['read'], why: "compare the hub's policies" },
    { path: { startingWith: `${ROLES}/${prefix}` }, capabilities: ['read'], why: "compare the hub's roles" },
  ]
}

/** The writer may create the key of its row digests, but never replace it. */
export function syncKeyRule(hub: Hub): PolicyRule {
  return {
    path: { exact: `${hub.vault.mount}/data/${ownFolder(hub)}/sync` },
    capabilities: ['create', 'read'],
    why: 'the key of its digests',
  }
}

/**
 * Returns the policy rules for the `operator` role, which has CI's permissions and more. By default this role can
 * rewrite its own policy, so it is effectively a Vault administrator. The rules then only guard against mistakes. With
 * `confined: true` in plenum.yaml, the role can no longer bypass them (see `confinement.ts`).
 *
 * The role may not remove a mount or an auth method. It may destroy a secret's data, but may not delete the secret's
 * metadata. It may delete metadata only for the records that Plenum keeps to undo a cleanup.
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
  ]
}

/**
 * Returns the policy rules for the roles of auth methods other than AppRole, such as Kubernetes. CI gets read-only
 * access. With write access, CI could bind such a role to its own identity and log in as that role.
 */
export function platformRoleRules(hub: Hub, mounts: readonly string[], permissions: 'read' | 'write'): PolicyRule[] {
  return mounts.flatMap((mount): PolicyRule[] => [
    { path: { exact: `auth/${mount}/config` }, capabilities: ['read'], why: `see whether auth/${mount} is configured` },
    { path: { exact: `auth/${mount}/role` }, capabilities: ['list'], why: 'names of its roles' },
    {
      path: { startingWith: `auth/${mount}/role/${namePrefix(hub)}` },
      capabilities: permissions === 'read' ? ['read'] : ['create', 'read', 'update', 'delete'],
      why: "the hub's roles there: whom they admit",
    },
  ])
}

/**
 * Returns the policy rules for reading Vault's current state: engines, auth methods, and the names of policies and
 * roles. They also cover the source paths of `vault` references in plenum.yaml.
 */
function stateRules(hub: Hub): PolicyRule[] {
  return [
    ...MOUNT_RULES,
    { path: { exact: POLICIES }, capabilities: ['list'], why: 'names of policies' },
    { path: { exact: ROLES }, capabilities: ['list'], why: 'names of roles' },
    ...sourceRules(hub, foldersOf(hub)),
  ]
}

/**
 * The policy rules for finding and revoking tokens. They apply to all tokens in Vault, because a policy cannot be
 * limited to one hub's tokens.
 */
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

/**
 * The policy rule for looking up which role wrote a version of a secret. Vault cannot limit this permission to one hub.
 */
export const WRITERS_RULE: PolicyRule = {
  path: { below: 'identity/entity/id' },
  capabilities: ['read'],
  why: 'show which role wrote a version',
}

export const MOUNT_RULES: readonly PolicyRule[] = [
  mayRead('sys/mounts', 'see which engines are mounted'),
  mayRead('sys/auth', 'see which auth methods are enabled'),
]

const SOURCE = 'a value is copied from here'

/**
 * Returns the policy rules for reading the source paths of `vault` references in plenum.yaml. Paths inside `folders`
 * are left out.
 */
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

/** The permissions on an entry, for each endpoint of the KV API. */
export type EntryPermissions = readonly (Pick<PolicyRule, 'capabilities' | 'parameters' | 'why'> & {
  readonly api: 'data' | 'metadata' | 'delete' | 'undelete' | 'destroy' | 'subkeys' | 'detailed-metadata'
})[]

export const CI_ON_ENTRIES: EntryPermissions = [
  {
    api: 'data',
    capabilities: ['create', 'read', 'update'],
    why: 'write new versions, never delete by chance the newest',
  },
  {
    api: 'metadata',
    capabilities: ['create', 'read', 'update', 'list'],
    // Allow only `custom_metadata`, because writing `max_versions` or `delete_version_after` could make Vault delete
    // old versions.
    parameters: { custom_metadata: 'any' },
    why: 'list entries and mark them as managed',
  },
  { api: 'delete', capabilities: ['create', 'update'], why: 'soft delete of one version, which can be undone' },
]

const OPERATOR_ON_ENTRIES: EntryPermissions = [
  { api: 'data', capabilities: ['create', 'read', 'update', 'delete'], why: 'entries' },
  { api: 'metadata', capabilities: ['create', 'read', 'update', 'list'], why: 'list entries, see their versions' },
  { api: 'delete', capabilities: ['create', 'update'], why: 'soft delete of versions' },
  { api: 'undelete', capabilities: ['create', 'update'], why: 'bring deleted versions back' },
  { api: 'destroy', capabilities: ['create', 'update'], why: 'remove versions for good, after a leak' },
]

export function entryRules(mount: string, folders: readonly string[], permissions: EntryPermissions): PolicyRule[] {
  return folders.flatMap((folder) =>
    permissions.map(({ api, ...rest }): PolicyRule => ({ path: { below: `${mount}/${api}/${folder}` }, ...rest })),
  )
}

export function foldersOf({ vault }: Hub): string[] {
  return [vault.connections, vault.variables, vault.projects]
}

/** Returns the folders of the hub's entries, each with its mount. */
export function mountedFolders(hub: Hub): string[] {
  return foldersOf(hub).map((folder) => `${hub.vault.mount}/${folder}`)
}

/** Returns the `mountedFolders` of the hub whose `operator` policy this is. Only they have a rule for `destroy`. */
export function operatorFolders(policy: string): string[] {
  return [...policy.matchAll(/^path "(.+?)\/destroy\/(.+)\/\*" \{\n {2}capabilities = \["create"/gm)]
    .filter(([, , folder = '']) => !folder.startsWith(`${OWN_ROOT}/`))
    .map(([, mount, folder]) => `${mount}/${folder}`)
}
