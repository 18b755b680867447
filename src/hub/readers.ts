/** The roles with which processes of Airflow read: where each looks, and which entries it is to find. Pure. */
import { takesPathLists } from '../airflow/index.ts'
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

/** The reader of the API server and the scheduler. */
export function centralReader({ teams }: Pick<Hub, 'teams'>): RolePurpose {
  return { kind: teams === 'apart' ? 'shared' : 'airflow' }
}

/** The reader that gets the originals of a project's connections and variables. */
export function readerOfProject({ teams }: Pick<Hub, 'teams'>, project: string): RolePurpose {
  return teams === 'apart' ? { kind: 'team', project } : { kind: 'airflow' }
}

/** The folders in a reader's settings, in the order in which Airflow asks them. */
export function foldersAsked(hub: Layout, reader: RolePurpose, kind: ObjectKind): string[] {
  const shared = objectFolder(hub.vault, kind, SHARED)
  if (reader.kind === 'shared') return [shared]
  if (reader.kind !== 'team') return [objectFolder(hub.vault, kind)]
  const own = objectFolder(hub.vault, kind, vaultNameOf(hub, reader.project))
  return takesPathLists(hub.airflow.provider) ? [own, shared] : [own]
}

export function isMeantFor(reader: RolePurpose, { project, sharedWith = [] }: DeclaredEntry): boolean {
  if (reader.kind === 'airflow' || sharedWith === 'all') return true
  return 'project' in reader && (reader.project === project || sharedWith.includes(reader.project))
}
