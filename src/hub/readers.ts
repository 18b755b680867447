/**
 * Describes the roles that Airflow's processes use to read from Vault: which folders are searched with each role, and
 * which entries should be found there. Pure.
 */
import { supportsPathLists } from '../airflow/index.ts'
import type { HubAccess } from './access.ts'
import type { HubRole, RolePurpose } from './role.ts'
import type { DeclaredEntry, Hub } from './hub.ts'
import { type Layout, objectFolder, type ObjectKind, SHARED, vaultNameOf } from './layout.ts'

export function isReader({ kind }: RolePurpose): boolean {
  return kind === 'airflow' || kind === 'shared' || kind === 'team'
}

export function readersOf({ roles }: HubAccess): HubRole[] {
  return roles.filter(({ purpose }) => isReader(purpose))
}

/** Returns the Vault role of Airflow's API server and scheduler. */
export function centralReader({ teams }: Pick<Hub, 'teams'>): RolePurpose {
  return { kind: teams === 'apart' ? 'shared' : 'airflow' }
}

/**
 * Returns the role that Airflow uses to read a project's connections and variables. This does not cover the copies that
 * are shared with other teams.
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

export function isMeantFor(reader: RolePurpose, { project, sharedWith = [] }: DeclaredEntry): boolean {
  if (reader.kind === 'airflow' || sharedWith === 'all') return true
  return 'project' in reader && (reader.project === project || sharedWith.includes(reader.project))
}
