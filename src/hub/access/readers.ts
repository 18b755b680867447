/**
 * Describes the roles that Airflow's processes use to read from Vault. For each role, this module gives the folders
 * that Airflow searches and the entries that Airflow should find. Pure.
 */
import { supportsPathLists } from '../../airflow/index.ts'
import type { HubRole, RolePurpose } from './role.ts'
import type { DeclaredEntry, Hub } from '../hub.ts'
import { type Layout, objectFolder, type ObjectKind, SHARED, vaultNameOf } from '../layout.ts'
import { isAdmin, servedSecrets } from '../rotation-admins.ts'

export function isReader({ kind }: RolePurpose): boolean {
  return kind === 'airflow' || kind === 'shared' || kind === 'team'
}

export function readersOf({ roles }: { readonly roles: readonly HubRole[] }): HubRole[] {
  return roles.filter(({ purpose }) => isReader(purpose))
}

/** Returns the AppRole roles of the hub's and the teams' pipelines. */
export function pipelinesIn({ roles }: { readonly roles: readonly HubRole[] }): HubRole[] {
  return roles.filter(({ purpose }) => purpose.kind === 'ci' || purpose.kind === 'team-ci')
}

/** Returns the Vault role of Airflow's API server and scheduler. */
export function centralReader({ teams }: Pick<Hub, 'teams'>): RolePurpose {
  return { kind: teams === 'apart' ? 'shared' : 'airflow' }
}

/**
 * Returns the role that Airflow uses to read a project's connections and variables. If an entry is shared, other teams
 * read their copy with a different role.
 */
export function readerOfProject({ teams }: Pick<Hub, 'teams'>, project: string): RolePurpose {
  return teams === 'apart' ? { kind: 'team', project } : { kind: 'airflow' }
}

/** Returns the folders configured for a role, in the order in which Airflow searches them. */
export function lookupFoldersOf(hub: Layout, reader: RolePurpose, kind: ObjectKind): string[] {
  const shared = objectFolder(hub.vault, kind, SHARED)
  if (reader.kind === 'shared') return [shared]
  if (reader.kind !== 'team') return [objectFolder(hub.vault, kind)]
  const own = objectFolder(hub.vault, kind, vaultNameOf(hub, reader.project))
  return supportsPathLists(hub.airflow.provider) ? [own, shared] : [own]
}

/** Returns the path at which a role finds an entry: the entry's own, or that of a copy in the role's folders. */
export function pathForReader(
  hub: Layout,
  reader: RolePurpose,
  { kind, id, path, copies = [] }: DeclaredEntry,
): string {
  const asked = kind === 'secret' ? [] : lookupFoldersOf(hub, reader, kind).map((folder) => `${folder}/${id}`)
  return asked.find((one) => one === path || copies.includes(one)) ?? path
}

export function isMeantFor(reader: RolePurpose, { project, sharedWith = [] }: DeclaredEntry): boolean {
  if (reader.kind === 'airflow' || sharedWith === 'all') return true
  return 'project' in reader && (reader.project === project || sharedWith.includes(reader.project))
}

/**
 * Whether Airflow or a service needs the role to get a declared entry. A team or project without entries has nothing to
 * read. Pipelines and the `operator` role serve no entries.
 */
export function isRoleInUse(hub: Hub, { purpose }: Pick<HubRole, 'purpose'>): boolean {
  const { entries, airflow } = hub
  if (purpose.kind === 'team' && isAdminProject(hub, purpose.project)) return false
  const isForAirflow = ({ kind, envVars }: DeclaredEntry): boolean => kind !== 'secret' || envVars !== undefined
  if (purpose.kind === 'team')
    return airflow.options.size > 0 || entries.some((entry) => isForAirflow(entry) && isMeantFor(purpose, entry))
  if (purpose.kind === 'project') return servedSecrets(hub, purpose.project).length > 0
  return isReader(purpose) || purpose.kind === 'page' || purpose.kind === 'writer'
}

/** Whether a project has nothing but the admins of rotation rules, which no task needs. */
export function isAdminProject({ entries }: Pick<Hub, 'entries'>, name: string): boolean {
  const own = entries.filter(
    ({ project, sharedWith = [] }) => project === name || (sharedWith !== 'all' && sharedWith.includes(name)),
  )
  return own.length > 0 && own.every((one) => isAdmin({ entries }, one))
}
