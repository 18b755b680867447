/**
 * The policies for users. Each role has a hub-wide policy and one policy per project, such as `plenum-<hub>-edit` and
 * `plenum-<hub>-edit-<project>`. Pure.
 *
 *   review    sees names, fields, versions and policies, but no values
 *   read      like review, and reads values
 *   replace   like review, and writes and deletes values without reading them
 *   edit      reads, writes and deletes values
 */
import {
  entryRules,
  foldersOf,
  mayRead,
  namePrefix,
  type EntryPermissions,
  POLICIES,
  ROLES,
} from './access-policies.ts'
import { catalogFolder, catalogPath } from '../formats/catalog-format.ts'
import type { DeclaredEntry, Hub } from '../hub.ts'
import { changeListRules } from './index-rules.ts'
import { foldersOfProject, OBJECT_KINDS, objectFolder, projectFolder, SHARED, vaultNameOf } from '../layout.ts'
import { PERSON_ROLES, type PersonRole } from './people-roles.ts'
import type { PolicyRule } from './policy-text.ts'
import { applierRecordRules, readerRecordRules, writerRecordRules } from './record-rules.ts'
import { revokedRules, revokedRulesOfProject } from './revoked-rules.ts'
import { derived } from '../../base/collections/derived.ts'
import { entriesOfProject, sharedEntries } from '../entry-groups.ts'

/** The parts of a hub that user roles depend on. The web UI can build them from the declarations stored in Vault. */
export interface PeopleHub extends Pick<Hub, 'name' | 'teams'> {
  readonly projects: readonly Pick<Hub['projects'][number], 'name' | 'vaultName' | 'newIds'>[]
  readonly entries: readonly Pick<DeclaredEntry, 'project' | 'kind' | 'id' | 'path' | 'copies' | 'sharedWith'>[]
}

/** A user role on one project, or on the whole hub if `project` is omitted. */
export interface Grant {
  readonly role: PersonRole
  readonly project?: string | undefined
}

export function grantsOf({ projects }: PeopleHub): Grant[] {
  return [undefined, ...projects.map(({ name }) => name)].flatMap((project) =>
    PERSON_ROLES.map((role) => ({ role, project })),
  )
}

export function grantPolicy(hub: PeopleHub, { role, project }: Grant): string {
  return `${namePrefix(hub)}${role}${project === undefined ? '' : `-${vaultNameOf(hub, project)}`}`
}

/**
 * Checks whether `name` is one of this hub's user policies, such as `plenum-<hub>-edit-<project>`. The policies of
 * removed projects count too.
 */
export function isGrantPolicy(hub: PeopleHub, name: string): boolean {
  return PERSON_ROLES.some((role) => isPolicyOfRole(hub, role, name))
}

function isPolicyOfRole(hub: PeopleHub, role: PersonRole, name: string): boolean {
  return `${name}-`.startsWith(`${namePrefix(hub)}${role}-`)
}

/** Returns the name prefix of the per-user policies that let users set their own password. */
export function personPolicyPrefix(hub: Pick<Hub, 'name'>): string {
  return `${namePrefix(hub)}person-`
}

/**
 * Returns the mount path, under `auth/`, of the hub's userpass method. Each hub has its own mount, so that one hub's
 * operator cannot modify another hub's users.
 */
export function peopleMount({ name }: Pick<Hub, 'name'>): string {
  return `plenum-${name}`
}

/**
 * Returns the required id prefix for entries that a project's users create. With `teams: apart`, no prefix is needed,
 * so the result is empty. Otherwise the prefix is `project_<name>_`. Returns null if that prefix could also match
 * another project's ids.
 */
export function newIdsOf(hub: PeopleHub, project: string): string | null {
  if (hub.teams === 'apart') return ''
  const published = hub.projects[0]?.newIds === undefined ? undefined : hub.projects.find((one) => one.name === project)
  if (published?.newIds !== undefined) return published.newIds
  const prefix = prefixOf(project)
  const users = [projectsByOwnPrefix(hub.projects), projectsByIdPrefix(hub.entries)]
  return users.some((index) => [...(index.get(prefix) ?? [])].some((name) => name !== project)) ? null : prefix
}

const PREFIX_START = 'project_'

function prefixOf(project: string): string {
  return `${PREFIX_START}${project.replaceAll(/[.-]/g, '_')}_`
}

/** Returns each start of an id that could be a project's prefix. */
function prefixesIn(id: string): string[] {
  return id.startsWith(PREFIX_START) ? [...id.matchAll(/_/g)].map(({ index }) => id.slice(0, index + 1)) : []
}

/** Maps each possible prefix to the projects that have an id with it. */
const projectsByIdPrefix = derived((ids: readonly Pick<DeclaredEntry, 'id' | 'project'>[]) => {
  const index = new Map<string, Set<string>>()
  for (const { id, project } of ids)
    for (const prefix of prefixesIn(id)) index.set(prefix, (index.get(prefix) ?? new Set<string>()).add(project))
  return index
})

const projectsByOwnPrefix = derived((projects: PeopleHub['projects']) =>
  projectsByIdPrefix(projects.map(({ name }) => ({ id: prefixOf(name), project: name }))),
)

/**
 * Returns a function that finds an id's project from the id's `project_<name>_` prefix. Used when all projects share
 * one folder.
 */
export function projectByPrefix(hub: Hub): (id: string) => string | undefined {
  const prefixes = hub.projects.map(({ name }) => ({ name, prefix: newIdsOf(hub, name) }))
  return (id) => prefixes.find(({ prefix }) => prefix && id.startsWith(prefix))?.name
}

/**
 * The maximum number of paths that a policy lists individually, to stay under Vault's 1 MB size limit. A project with
 * more entries needs its own folders (`teams: apart`).
 */
const MAX_SINGLE_PATHS = 500

/**
 * Returns the paths that a project's policies must list individually, or undefined if there are too many to include.
 */
export function singlePathsOf(hub: PeopleHub, project: string): string[] | undefined {
  const prefix = newIdsOf(hub, project)
  const paths = entriesOfProject(hub.entries, project)
    .filter((entry) => entry.kind !== 'secret')
    .flatMap(({ id, path, copies = [] }) => (prefix !== null && id.startsWith(prefix) ? copies : [path, ...copies]))
  return paths.length > MAX_SINGLE_PATHS ? undefined : paths.sort()
}

export function grantRules(hub: Hub, { role, project }: Grant): PolicyRule[] {
  const { vault } = hub
  const permissions = entryPermissionsOf(role)
  const prefix = namePrefix(hub)
  const projects: PolicyRule = {
    path: { exact: `${vault.mount}/metadata/${catalogFolder(hub.name)}` },
    capabilities: ['list'],
    why: 'names of the projects',
  }
  const records =
    role === 'replace' || role === 'edit'
      ? [...changeListRules(hub, project), ...(role === 'edit' ? applierRecordRules : writerRecordRules)(hub, project)]
      : readerRecordRules(hub)
  if (role === 'edit')
    records.push(...(project === undefined ? revokedRules(hub) : revokedRulesOfProject(hub, project)))
  if (project === undefined) {
    return [
      projects,
      {
        path: { below: `${vault.mount}/data/${catalogFolder(hub.name)}` },
        capabilities: ['read'],
        why: 'what is declared',
      },
      ...entryRules(vault.mount, foldersOf(hub), permissions),
      ...accessRules(hub),
      ...sharedRules(hub, { role }),
      ...records,
    ]
  }
  const isApart = hub.teams === 'apart'
  const singlePaths = singlePathsOf(hub, project) ?? []
  const newIds = isApart ? null : newIdsOf(hub, project)
  return [
    projects,
    ...catalogRules(hub, project, ['read']),
    ...entryRules(vault.mount, isApart ? foldersOfProject(hub, project) : [projectFolder(hub, project)], permissions),
    ...permissions
      .filter(({ api }) => api !== 'detailed-metadata')
      .flatMap(({ api, ...rest }): PolicyRule[] => [
        ...(newIds === null ? [] : OBJECT_KINDS).map((kind) => ({
          ...rest,
          path: { startingWith: `${vault.mount}/${api}/${objectFolder(vault, kind)}/${newIds}` },
        })),
        ...singlePaths.map((path) => ({ path: { exact: `${vault.mount}/${api}/${path}` }, ...rest })),
      ]),
    mayRead(
      `${POLICIES}/${prefix}${isApart ? `team-${vaultNameOf(hub, project)}` : 'airflow'}`,
      'what Airflow may read',
    ),
    ...sharedRules(hub, { role, project }),
    ...records,
  ]
}

export const ANY_ID = 'any ID, while the hub has one project'

/** Returns the rules that extend a project's role to all connections and variables. */
export function anyIdRules({ vault }: Hub, { role, project }: Grant): PolicyRule[] {
  const folders = project === undefined ? [] : [vault.connections, vault.variables]
  return entryRules(vault.mount, folders, entryPermissionsOf(role)).map((rule) => ({ ...rule, why: ANY_ID }))
}

export function withoutAnyIdRules(text: string): string {
  return text.replaceAll(new RegExp(`\\n\\n# ${ANY_ID}\\n.*?\\n}`, 'gs'), '')
}

const SHARED_ENTRIES = 'shared with other projects'

/** Returns the shared entries that policies must list individually, or undefined if there are too many to include. */
export function sharedEntriesOf({ teams, entries }: PeopleHub): PeopleHub['entries'] | undefined {
  const shared = teams === 'apart' ? [] : sharedEntries(entries)
  return shared.length > MAX_SINGLE_PATHS ? undefined : shared
}

/**
 * Returns the policy rules for shared entries. A user who can read a project's values can also read the entries shared
 * with the project, just as the project's DAGs can.
 *
 * Vault applies only the most specific pattern across all of a token's policies. These read-only rules could therefore
 * override write access that a user has through another role. To prevent that, roles with write access repeat the same
 * patterns.
 */
function sharedRules(hub: Hub, { role, project }: Grant): PolicyRule[] {
  const onOwn = entryPermissionsOf(role)
  const onData = onOwn.find(({ api }) => api === 'data')?.capabilities ?? []
  const rules = (pattern: (start: string) => PolicyRule['path'], owner?: string): PolicyRule[] => {
    const isOwn = project === undefined || project === owner
    if (!onData.includes(isOwn ? 'update' : 'read')) return []
    return (isOwn ? onOwn : entryPermissionsOf('read'))
      .filter(({ api }) => ['data', 'metadata', 'subkeys'].includes(api))
      .map(({ api, ...rest }) => ({ ...rest, path: pattern(`${hub.vault.mount}/${api}`), why: SHARED_ENTRIES }))
  }
  if (hub.teams === 'apart')
    return OBJECT_KINDS.flatMap((kind) =>
      rules((start) => ({ below: `${start}/${objectFolder(hub.vault, kind, SHARED)}` })),
    )
  return (sharedEntriesOf(hub) ?? [])
    .filter(
      ({ project: owner, sharedWith = [] }) =>
        project === undefined || sharedWith === 'all' || [owner, ...sharedWith].includes(project),
    )
    .toSorted((a, b) => (a.path < b.path ? -1 : 1))
    .flatMap((entry) => rules((start) => ({ exact: `${start}/${entry.path}` }), entry.project))
}

export function catalogRules(hub: Hub, project: string, capabilities: PolicyRule['capabilities']): PolicyRule[] {
  const first = `${hub.vault.mount}/data/${catalogPath(hub.name, vaultNameOf(hub, project))}`
  return [{ exact: first }, { below: first }].map((path) => ({ path, capabilities, why: 'what the project declares' }))
}

/**
 * Returns the policy rules for viewing who has access. The rules expose role IDs, which is safe: logging in also takes
 * a secret ID, and these rules do not allow issuing one.
 */
function accessRules(hub: Hub): PolicyRule[] {
  const users = `auth/${peopleMount(hub)}/users`
  const why = 'see who has access'
  return [
    mayRead('sys/auth', why),
    ...[POLICIES, ROLES, users].map((exact): PolicyRule => ({ path: { exact }, capabilities: ['list'], why })),
    ...[`${POLICIES}/${namePrefix(hub)}`, `${ROLES}/${namePrefix(hub)}`, `${users}/`].map(
      (startingWith): PolicyRule => ({ path: { startingWith }, capabilities: ['read'], why }),
    ),
    ...groupRules(hub),
  ]
}

function groupRules(hub: Hub): PolicyRule[] {
  const why = 'see which groups have access'
  return [
    { path: { exact: 'identity/group/name' }, capabilities: ['list'], why },
    { path: { startingWith: `identity/group/name/${namePrefix(hub)}` }, capabilities: ['read'], why },
  ]
}

/** Returns the additional rules that the `operator` role needs to use the web UI and manage users' access. */
export function operatorRulesForPeople(hub: Hub): PolicyRule[] {
  const patch = (['data', 'metadata'] as const).map((api) => ({
    api,
    capabilities: ['patch'] as const,
    why: 'change single fields',
  }))
  return [
    ...entryRules(hub.vault.mount, foldersOf(hub), [...WITHOUT_VALUES, ...patch]),
    ...groupRules(hub),
    {
      path: { exact: `sys/auth/${peopleMount(hub)}` },
      capabilities: ['create', 'read', 'update', 'sudo'],
      why: "enable the sign-in of the hub's people",
    },
    {
      path: { below: `auth/${peopleMount(hub)}/users` },
      capabilities: ['create', 'read', 'update', 'delete', 'list'],
      why: "the hub's people",
    },
    {
      path: { startingWith: `sys/leases/lookup/auth/${peopleMount(hub)}/login` },
      capabilities: ['list', 'sudo'],
      why: 'who of them is signed in',
    },
    {
      path: { below: `sys/leases/revoke-prefix/auth/${peopleMount(hub)}/login` },
      capabilities: ['update', 'sudo'],
      why: "end a person's sessions",
    },
    {
      // The path has the method's accessor, which is random after this prefix. No pattern can select the hub's method.
      path: { startingWith: 'sys/locked-users/auth_userpass_' },
      capabilities: ['update'],
      why: 'unlock a person who gets a new link',
    },
  ]
}

/** Returns the policy rules that let CI update Vault's copy of the declarations in plenum.yaml. */
export function ciCatalogRules(hub: Hub): PolicyRule[] {
  const { mount } = hub.vault
  const folder = catalogFolder(hub.name)
  return [
    {
      path: { below: `${mount}/data/${folder}` },
      capabilities: ['create', 'read', 'update', 'delete'],
      why: 'catalogs',
    },
    { path: { below: `${mount}/metadata/${folder}` }, capabilities: ['list'], why: 'names of catalogs' },
  ]
}

const WITHOUT_VALUES: EntryPermissions = [
  { api: 'subkeys', capabilities: ['read'], why: 'names of fields' },
  { api: 'detailed-metadata', capabilities: ['list'], why: 'all versions in one list' },
]

/** A function, because the bundler would keep top-level spreads in the web UI, which does not use them. */
function entryPermissionsOf(role: PersonRole): EntryPermissions {
  const changing: EntryPermissions = [
    ...WITHOUT_VALUES,
    {
      api: 'metadata',
      capabilities: ['read', 'list', 'patch'],
      parameters: { custom_metadata: 'any' },
      why: 'versions and marks',
    },
    { api: 'delete', capabilities: ['create', 'update'], why: 'soft delete' },
    { api: 'undelete', capabilities: ['create', 'update'], why: 'take a deletion back' },
  ]
  const reviewing: EntryPermissions = [
    ...WITHOUT_VALUES,
    { api: 'metadata', capabilities: ['read', 'list'], why: 'versions' },
  ]
  const byRole: Readonly<Record<PersonRole, EntryPermissions>> = {
    review: reviewing,
    read: [...reviewing, { api: 'data', capabilities: ['read'], why: 'read values' }],
    replace: [...changing, { api: 'data', capabilities: ['create', 'update', 'patch'], why: 'write values' }],
    edit: [
      ...changing,
      { api: 'data', capabilities: ['create', 'read', 'update', 'patch'], why: 'read and write values' },
    ],
  }
  return byRole[role]
}
