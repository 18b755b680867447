/**
 * The Vault path of each Airflow object. Paths are relative to the mount and have no `data/`, which Vault's clients
 * add. They are exactly what Airflow's backend builds: `<connections>/<conn_id>`, nothing cleaned, nothing encoded.
 *
 * | `teams`  | the original                   | its copies                                       |
 * |----------|--------------------------------|--------------------------------------------------|
 * | together | `<connections>/<id>`           | none                                             |
 * | moving   | `<connections>/<id>`           | in its owner's folder, and wherever it is shared |
 * | apart    | `<connections>/<project>/<id>` | wherever it is shared                            |
 *
 * Sharing makes copies and never moves the original. A reader lists only folders that it may read whole, because the
 * backend gives up at the first 403.
 */
import { takesPathLists } from '../airflow/index.ts'
import type { DeclaredEntry, Hub } from './hub.ts'

/** The folder beside those of the teams that every process of Airflow may read. */
export const SHARED = 'shared'

export type ObjectKind = 'connection' | 'variable'
export const OBJECT_KINDS: readonly ObjectKind[] = ['connection', 'variable']

/** What decides the paths. */
export type Layout = Pick<Hub, 'vault' | 'teams' | 'projects' | 'airflow'>

export type EntryPaths = Pick<DeclaredEntry, 'path' | 'copies'>

/** `team` is a project's name in Vault, or `shared`. Without it this is the common folder, which holds the others. */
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

/** A provider that takes one path needs a copy in the folder of each team. */
function foldersForAll(hub: Layout): string[] {
  return takesPathLists(hub.airflow.provider) ? [SHARED] : teamFolders(hub)
}

/** The names of all folders inside the common one. */
export function teamFolders({ teams, projects }: Layout): string[] {
  return teams === undefined ? [] : [SHARED, ...projects.map(({ name, vaultName = name }) => vaultName)]
}

export function vaultNameOf(
  { projects }: { readonly projects: readonly Pick<Hub['projects'][number], 'name' | 'vaultName'>[] },
  project: string,
): string {
  return projects.find(({ name }) => name === project)?.vaultName ?? project
}

/** The declared project that has this name, now or in Vault. */
export function projectNamed({ projects }: Pick<Hub, 'projects'>, known: string | undefined): string | undefined {
  return projects.find(({ name, vaultName = name }) => known === name || known === vaultName)?.name
}

/**
 * The key of one of Airflow's own options, which the secret `<project>/<name>` holds. Airflow looks at
 * `<config_path>/<key>`, and its `config_path` is the folder of the projects.
 */
export function optionKey(hub: Layout, secret: string): string {
  return secret.replace(/^[^/]+/, (project) => vaultNameOf(hub, project))
}

/** The folder of Plenum's own data: the key of sync, and what `import --finish` can put back. */
export function ownFolder(hub: Pick<Hub, 'name'>): string {
  return `${OWN_ROOT}/${hub.name}`
}

/** The record of the revocations that a confined hub has not finished. */
export function pendingRevocationsPath(hub: Pick<Hub, 'name'>): string {
  return `${ownFolder(hub)}/pending-revocations`
}

export const OWN_ROOT = 'plenum'

/** The digests of revoked values are stored apart for what Airflow reads and for service secrets, as their readers differ. */
export const REVOKED_KINDS = ['airflow', 'secrets'] as const

export function revokedFolder(hub: Pick<Hub, 'name'>, kind: (typeof REVOKED_KINDS)[number]): string {
  return `${ownFolder(hub)}/revoked/${kind}`
}

/** `_` stands for no project, and is not a valid name of one. */
export function revokedPath(
  hub: Pick<Hub, 'name' | 'projects'>,
  { kind, project = '_' }: { readonly kind: DeclaredEntry['kind']; readonly project?: string | undefined },
): string {
  return `${revokedFolder(hub, kind === 'secret' ? 'secrets' : 'airflow')}/${vaultNameOf(hub, project)}`
}

/** The folder with the secrets of a project's own services. */
export function projectFolder(hub: Layout, project: string): string {
  return `${hub.vault.projects}/${vaultNameOf(hub, project)}`
}

/** The folders that hold a project's originals. Until teams are apart, the first two are common to all. */
export function foldersOfProject(hub: Layout, project: string): string[] {
  const team = hub.teams === 'apart' ? vaultNameOf(hub, project) : undefined
  return [...OBJECT_KINDS.map((kind) => objectFolder(hub.vault, kind, team)), projectFolder(hub, project)]
}
