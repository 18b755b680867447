/**
 * The logins with which rotations change other users' passwords. Pure.
 *
 * Invariant: a service secret that a rule names as its `admin` is served to nobody. A connection cannot be withheld,
 * because Airflow reads its whole folder.
 */
import { derived } from '../base/collections/derived.ts'
import { entriesOfProject } from './entry-groups.ts'
import type { DeclaredEntry, Hub } from './hub.ts'

/** The fields of a service secret with a `login` that say where to log in. They are not secret, as in a connection. */
export const LOGIN_SETTINGS: readonly string[] =
  'conn_type host port schema login sslmode sslrootcert ssl_mode ssl_ca account region role'.split(' ')

/** A connection's ID has no slash, and a service secret's is PROJECT/NAME. */
export const kindOfAdmin = (admin: string): DeclaredEntry['kind'] => (admin.includes('/') ? 'secret' : 'connection')

export function isAdminOf({ rotate }: DeclaredEntry, { kind, id }: DeclaredEntry): boolean {
  return rotate?.admin === id && kind === kindOfAdmin(id)
}

const adminIds = derived((entries: Hub['entries']) => new Set(entries.map(({ rotate }) => rotate?.admin)))

export function isAdmin({ entries }: Pick<Hub, 'entries'>, { kind, id }: Pick<DeclaredEntry, 'kind' | 'id'>): boolean {
  return adminIds(entries).has(id) && kind === kindOfAdmin(id)
}

export function isAdminSecret(hub: Pick<Hub, 'entries'>, entry: Pick<DeclaredEntry, 'kind' | 'id'>): boolean {
  return entry.kind === 'secret' && isAdmin(hub, entry)
}

/** Returns the service secrets that the project's services get. */
export function servedSecrets(hub: Hub, project: string): DeclaredEntry[] {
  return entriesOfProject(hub.entries, project).filter((one) => one.kind === 'secret' && !isAdmin(hub, one))
}
