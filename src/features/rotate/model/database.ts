/**
 * Rotates the password of a PostgreSQL or MySQL user.
 *
 * A team chooses the host in its Airflow connection, but the rotation logs in from the operator's machine. The team
 * must not gain that machine's access, so logins never rely on a socket, client certificate, password file or trusted
 * address. The database admin's password is sent only to the host in the admin connection. It is used to change only
 * the users listed in the rotation rule.
 */
import { randomBytes } from 'node:crypto'
import { connectionDsn, type Dial, type ServerDsn } from '../../../airflow/db/index.ts'
import { type Sensitive, sensitive, visible } from '../../../base/sensitive/index.ts'
import { abridged, plural } from '../../../base/text/plural.ts'
import { changePassword, disablePassword } from './change-password.ts'
import { DatabaseServer, run } from './database-server.ts'
import { MYSQL } from './mysql.ts'
import { POSTGRES } from './postgres.ts'
import type { Change, Credential } from '../../../core/rotation/record.ts'
import { type Intent, type Preflight, ProviderError, type Rotator } from './rotator.ts'

/** A connection's fields, keyed by their dotted names. */
export type Connection = ReadonlyMap<string, Sensitive<string>>

interface Database {
  readonly kind: ServerDsn['kind']
  readonly connection: Connection
  readonly admin: Connection | undefined
  readonly users: readonly string[]
  readonly dial?: Dial | undefined
}

export function databaseRotator({ kind, connection, admin: adminConnection, users, dial }: Database): Rotator {
  const own = { ...dsnOf(kind, connection), dial }
  const admin = adminConnection && { ...dsnOf(kind, adminConnection), dial, isAdmin: true }
  if (admin !== undefined) requireValidAdmin(admin, own, users)
  const server = new DatabaseServer(kind === 'postgres' ? POSTGRES : MYSQL, own, admin)
  const toEnd = ({ login }: Credential): string =>
    `To end them as a superuser, run ${visible(server.dialect.endSessions(login))}`
  const always: Rotator = {
    test: async (one) => void (await server.logIn(one)),
    async verify(one, { storedAt, isThorough }) {
      const expiry = await run(server.as(one), (session) => server.dialect.expiry(session, storedAt))
      if (isThorough) await requirePasswordsChecked(server, one)
      return expiry
    },
    check: (intent) => preflight(server, intent),
    set: (change) => changePassword(server, change),
    async confirmRetired(change) {
      const notes = await confirmRetired(server, change)
      if (change.old.login !== change.next.login) return notes
      // The database does not show which password opened a session.
      return [...notes, `any sessions that the old password opened keep their access. ${toEnd(change.old)}`]
    },
  }
  if (admin === undefined || users.length === 1) return always
  return {
    ...always,
    async sessions(old) {
      const count = await server.sessions(old)
      if (count === 0) return undefined
      return `the previous database user ${visible(old.login)} has ${plural(count, 'open session')}. ${toEnd(old)}`
    },
    async retire({ old, next }) {
      // Disable the old user only if the rotation switched users. An emergency rotation may have changed the current
      // user's password instead.
      if (old.login !== next.login) await disablePassword(server, admin, scrambled(old))
    },
  }
}

const MAX_NAMED = 5

async function preflight(server: DatabaseServer, { old, login, neededUntil }: Intent): Promise<Preflight> {
  const { dialect, admin } = server
  const users = { current: old.login, next: login, isAdmin: admin !== undefined }
  const found = await run(admin ?? server.as(old), (session) => dialect.inspect(session, users))
  if (found.refusal !== undefined) throw new ProviderError(found.refusal)
  await requirePasswordsChecked(server, old)
  if (login !== old.login) {
    await server.sessions(old)
    const missing = await server.inOwnDatabase(old, (session) => dialect.missingPrivileges(session, users))
    if (missing.length > 0)
      throw new ProviderError(
        `the rotation would switch to a database user that lacks these privileges or settings of the current user: ${visible(abridged(missing, MAX_NAMED))}. ${dialect.advice}`,
      )
  }
  const notes = [...(found.notes ?? [])]
  if (found.expiry !== undefined) {
    const { at, setting } = found.expiry
    const text = `the new password ${at <= Date.now() ? 'would have expired' : 'expires'} on ${new Date(at).toISOString().slice(0, 10)} (${setting})`
    if (at <= Date.now()) throw new ProviderError(`${text}: extend or remove the password expiry`)
    if (at <= neededUntil)
      throw new ProviderError(
        `${text}, which is before the next rotation: extend or remove the password expiry, or shorten \`every\` in the rotation rule`,
      )
    notes.push(text)
  }
  return { notes, policy: found.policy }
}

async function requirePasswordsChecked(server: DatabaseServer, old: Credential): Promise<void> {
  if ((await server.lockout(old.login, old)) === undefined && (await server.accepts(scrambled(old))))
    throw new ProviderError(
      'cannot test passwords, because the database accepts logins from this machine with any password',
    )
}

async function confirmRetired(server: DatabaseServer, { old, next }: Change): Promise<string[]> {
  const lockout = await server.lockout(old.login, next)
  if (lockout !== undefined)
    return [`the old password was not tested, because a failed login can lock the account (${lockout})`]
  if (!(await server.accepts(old))) return []
  const fix =
    server.dialect.pooling === undefined
      ? 'it may be a secondary password, which an administrator can remove with ALTER USER … DISCARD OLD PASSWORD'
      : `if your connection pooler lists user ${visible(old.login)} in its auth_file, remove that line and reload the pooler`
  throw new ProviderError(`Vault has the new password, but THE OLD ONE STILL WORKS: ${fix}`)
}

/**
 * Returns a credential with the same user name and a random password that is never stored. The fixed suffix satisfies
 * policies that require several characters of each class.
 */
function scrambled({ login }: Credential): Credential {
  return { login, value: sensitive(`${randomBytes(24).toString('base64url')}${'aZ9-'.repeat(12)}`) }
}

function requireValidAdmin(admin: ServerDsn, own: ServerDsn, users: readonly string[]): void {
  if (JSON.stringify(admin.endpoints) !== JSON.stringify(own.endpoints))
    throw new ProviderError('the connection and its admin connection must have the same host and port')
  if (!users.includes(own.user ?? ''))
    throw new ProviderError("the connection's login is not listed in `users` in the rotation rule")
  if (users.includes(admin.user ?? ''))
    throw new ProviderError("`users` in the rotation rule must not include the admin connection's user")
}

function dsnOf(kind: ServerDsn['kind'], connection: Connection): ServerDsn {
  const field = (name: string): string => connection.get(name)?.reveal() ?? ''
  if (!/^[\w.:-]+$/.test(field('host')) || field('login') === '' || field('password') === '')
    throw new ProviderError('the connection must have a host name or address, a login and a password')
  const dsn = connectionDsn(kind, connection)
  return {
    ...dsn,
    database: dsn.database || (kind === 'postgres' ? 'postgres' : ''),
    tls: { ...dsn.tls, cert: undefined, key: undefined },
  }
}
