/** Finds where a rotation connects, and the entries that might share its database user, based only on plenum.yaml. Pure. */
import { splitFieldPath } from './field-path.ts'
import type { DeclaredEntry, Hub } from './hub.ts'
import { isAdminOf } from './rotation-admins.ts'

/** The Airflow options that contain the URL of Airflow's own database. */
export const DATABASE_OPTIONS: readonly string[] = [
  'database.sql_alchemy_conn',
  'database.sql_alchemy_conn_async',
  'core.sql_alchemy_conn',
  'celery.result_backend',
]

/**
 * Checks whether `other` may use the same database user as `rotated`. `other` is a connection or Airflow's database
 * URL. Only the declarations are compared, so the caller must confirm a match by reading the stored value of `other`.
 */
export function mayShareUser(hub: Hub, rotated: DeclaredEntry, other: DeclaredEntry): boolean {
  const { by, users = [] } = rotated.rotate ?? {}
  if (by === 'snowflake') {
    const type = literal(other, 'conn_type') ?? other.shape?.type ?? by
    return other !== rotated && other.kind === 'connection' && type === by
  }
  if (other === rotated || (by !== 'postgres' && by !== 'mysql')) return false
  if (other.kind !== 'connection')
    return other.kind === 'secret' && DATABASE_OPTIONS.some((option) => hub.airflow.options.get(option) === other.id)
  if (other.external || other.fields.has('uri')) return true
  if (!other.fields.has('login') || !other.fields.has('host')) return false
  const own = users.length > 0 ? users : [literal(rotated, 'login')]
  const login = literal(other, 'login')
  return login === undefined || own.some((user) => user === undefined || user === login)
}

/** Returns the entries with which the entry's rule logs in to a database. */
export function targetsOf({ entries }: Hub, entry: DeclaredEntry): DeclaredEntry[] {
  const { by = '' } = entry.rotate ?? {}
  if (!['postgres', 'mysql', 'snowflake'].includes(by)) return []
  return [entry, ...entries.filter((other) => isAdminOf(entry, other))]
}

/** Names an entry's fields as in a connection. A service secret is flat: its `sslmode` is `extra.sslmode`. */
export function asConnection<T>(kind: DeclaredEntry['kind'], fields: ReadonlyMap<string, T>): ReadonlyMap<string, T> {
  if (kind !== 'secret') return fields
  // A Snowflake connection has its address in `extra`, next to the account.
  const own = ['conn_type', 'schema', 'login', 'password', ...(fields.has('account') ? [] : ['host', 'port'])]
  return new Map(
    [...fields].map(([name, value]) => [own.includes(name) ? name : `extra.${splitFieldPath(name)[0]}`, value]),
  )
}

/** Whether a connection's field decides which server gets a password, or whose password changes. */
export function isTargetField(name: string): boolean {
  return /^(?:uri|host|port|login|extra(?:\.(?:account|region|host\w*|port|unix_socket|ssl.*))?)$/.test(name)
}

function literal({ fields }: DeclaredEntry, name: string): string | undefined {
  const field = fields.get(name)
  return field?.kind === 'literal' && typeof field.value === 'string' ? field.value : undefined
}
