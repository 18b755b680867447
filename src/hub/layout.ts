/**
 * Computes the Vault path of each entry. Paths are relative to the mount and omit `data/`, which Vault clients add.
 * They match exactly what Airflow's backend builds: `<connections>/<conn_id>`, without normalization or encoding.
 *
 * | `teams`  | main path                      | copies                                             |
 * |----------|--------------------------------|----------------------------------------------------|
 * | together | `<connections>/<id>`           | none                                               |
 * | moving   | `<connections>/<id>`           | in its owner's folder, and wherever it is shared   |
 * | apart    | `<connections>/<project>/<id>` | wherever it is shared                              |
 *
 * Sharing creates copies and never moves the entry. Airflow's backend stops searching at the first 403, so each client
 * is configured to search only folders in which it can read every entry.
 */
import { supportsPathLists } from '../airflow/index.ts'
import type { DeclaredEntry, Hub } from './hub.ts'
import { derived } from '../base/collections/derived.ts'

/** The name of the folder for entries that every Airflow process may read. It is a sibling of the team folders. */
export const SHARED = 'shared'

export type ObjectKind = 'connection' | 'variable'
export const OBJECT_KINDS: readonly ObjectKind[] = ['connection', 'variable']

/** The hub settings that determine Vault paths. */
export type Layout = Pick<Hub, 'vault' | 'teams' | 'projects' | 'airflow'>

export type EntryPaths = Pick<DeclaredEntry, 'path' | 'copies'>

/**
 * Returns the folder for connections or variables. `team` is a project's Vault name or `shared`. If `team` is omitted,
 * returns the common folder that contains the team folders.
 */
export function objectFolder(vault: Hub['vault'], kind: ObjectKind, team?: string): string {
  const common = kind === 'connection' ? vault.connections : vault.variables
  return team === undefined ? common : `${common}/${team}`
}

export function objectPath(vault: Hub['vault'], kind: ObjectKind, id: string, team?: string): string {
  return `${objectFolder(vault, kind, team)}/${id}`
}

export function pathsOfObject(
  hub: Layout,
  kind: ObjectKind,
  { id, project, sharedWith = [] }: Pick<DeclaredEntry, 'id' | 'project' | 'sharedWith'>,
): EntryPaths {
  const at = (team?: string): string => objectPath(hub.vault, kind, id, team)
  if (hub.teams === undefined) return { path: at() }
  const own = vaultNameOf(hub, project)
  const others = sharedWith === 'all' ? foldersForAll(hub) : sharedWith.map((name) => vaultNameOf(hub, name))
  const copies = [...new Set(others)].filter((team) => team !== own).map(at)
  return hub.teams === 'apart' ? { path: at(own), copies } : { path: at(), copies: [at(own), ...copies] }
}

/**
 * Returns the folders that need a copy of an entry that is shared with all teams. If Airflow's HashiCorp provider can
 * search only one path, every team's folder needs a copy.
 */
function foldersForAll(hub: Layout): string[] {
  return supportsPathLists(hub.airflow.provider) ? [SHARED] : teamFolders(hub)
}

/** Returns the names of the team folders, including `shared`. */
export function teamFolders({ teams, projects }: Layout): string[] {
  return teams === undefined ? [] : [SHARED, ...projects.map(({ name, vaultName = name }) => vaultName)]
}

export function vaultNameOf(
  { projects }: { readonly projects: readonly Pick<Hub['projects'][number], 'name' | 'vaultName'>[] },
  project: string,
): string {
  return findProject(projects, project)?.vaultName ?? project
}

const positionsOf = derived(
  (projects: readonly { readonly name: string }[]) => new Map(projects.map(({ name }, at) => [name, at])),
)

/** Finds a project by name, in constant time. */
export function findProject<One extends { readonly name: string }>(
  projects: readonly One[],
  name: string,
): One | undefined {
  return projects[positionsOf(projects).get(name) ?? -1]
}

/** Returns the name of the project whose `name` or `vaultName` equals `known`. */
export function projectNamed({ projects }: Pick<Hub, 'projects'>, known: string | undefined): string | undefined {
  return projects.find(({ name, vaultName = name }) => known === name || known === vaultName)?.name
}

/**
 * Returns the lookup key of an Airflow option that is stored in the service secret `<project>/<name>`. Airflow reads
 * `<config_path>/<key>`, where `config_path` is the projects folder.
 */
export function optionKey(hub: Layout, secret: string): string {
  return secret.replace(/^[^/]+/, (project) => vaultNameOf(hub, project))
}

/**
 * Returns the folder for Plenum's internal data, such as the key of the writer's digests and the undo records of `plenum
 * import finish`.
 */
export function ownFolder(hub: Pick<Hub, 'name'>): string {
  return `${OWN_ROOT}/${hub.name}`
}

/** Returns the path at which unfinished revocations are recorded in an environment with `confined: true`. */
export function pendingRevocationsPath(hub: Pick<Hub, 'name'>): string {
  return `${ownFolder(hub)}/pending-revocations`
}

export const OWN_ROOT = 'plenum'

/**
 * Plenum stores digests of revoked values in two groups: one for connections and variables, and one for service
 * secrets. The groups are separate because different clients read them.
 */
export const REVOKED_KINDS = ['airflow', 'secrets'] as const

export function revokedFolder(hub: Pick<Hub, 'name'>, kind: (typeof REVOKED_KINDS)[number]): string {
  return `${ownFolder(hub)}/revoked/${kind}`
}

/**
 * Returns the path at which the digests of a project's revoked values are stored. Entries without a project use `_`,
 * which is not a valid project name.
 */
export function revokedPath(
  hub: Pick<Hub, 'name' | 'projects'>,
  { kind, project = '_' }: { readonly kind: DeclaredEntry['kind']; readonly project?: string | undefined },
): string {
  return `${revokedFolder(hub, kind === 'secret' ? 'secrets' : 'airflow')}/${vaultNameOf(hub, project)}`
}

/** Returns the folder of a project's service secrets. */
export function projectFolder(hub: Layout, project: string): string {
  return `${hub.vault.projects}/${vaultNameOf(hub, project)}`
}

/**
 * Returns the folders that contain a project's own entries, not counting shared copies. With `teams: apart`, each
 * project has its own connection and variable folders. Otherwise all projects use the same ones.
 */
export function foldersOfProject(hub: Layout, project: string): string[] {
  const team = hub.teams === 'apart' ? vaultNameOf(hub, project) : undefined
  return [...OBJECT_KINDS.map((kind) => objectFolder(hub.vault, kind, team)), projectFolder(hub, project)]
}
