/**
 * Rotates the password of a PostgreSQL or MySQL user.
 *
 * A team decides where its connection points, and the operator's machine connects. So nothing of that machine may vouch
 * for a login: no socket, client certificate, password file or trusted address. The administrator's password goes only
 * where its own connection points, and changes only the users that the rule names.
 */
import { randomBytes } from 'node:crypto'
import { connectionDsn, type ServerDsn } from '../../../airflow/db/index.ts'
import { type Sensitive, sensitive, visible } from '../../../base/sensitive/index.ts'
import { abridged } from '../../../base/text/plural.ts'
import { changePassword, disablePassword } from './change-password.ts'
import { DatabaseServer, run } from './database-server.ts'
import { MYSQL } from './mysql.ts'
import { POSTGRES } from './postgres.ts'
import { type Change, type Credential, type Intent, type Preflight, ProviderError, type Rotator } from './rotator.ts'

/** The fields of a connection by their dotted names. */
export type Connection = ReadonlyMap<string, Sensitive<string>>

interface Database {
  readonly kind: ServerDsn['kind']
  readonly connection: Connection
  readonly admin: Connection | undefined
  readonly users: readonly string[]
}

export function databaseRotator({ kind, connection, admin: adminConnection, users }: Database): Rotator {
  const own = dsnOf(kind, connection)
  const admin = adminConnection && dsnOf(kind, adminConnection)
  if (admin !== undefined) requireInCharge(admin, own, users)
  const server = new DatabaseServer(kind === 'postgres' ? POSTGRES : MYSQL, own, admin)
  const always: Rotator = {
    test: async (one) => void (await server.logIn(one)),
    async verify(one, { storedAt, isThorough }) {
      const expiry = await run(server.as(one), (session) => server.dialect.expiry(session, storedAt))
      if (isThorough) await requirePasswordsChecked(server, one)
      return expiry
    },
    check: (intent) => preflight(server, intent),
    set: (change) => changePassword(server, change),
    confirmRetired: (change) => confirmRetired(server, change),
  }
  if (admin === undefined || users.length === 1) return always
  return {
    ...always,
    sessions: (old) => server.sessions(old),
    async retire({ old, next }) {
      // An emergency may have changed the current user's own password.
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
        `the idle user lacks what the current one has: ${visible(abridged(missing, MAX_NAMED))}. ${dialect.advice}`,
      )
  }
  const notes = [...(found.notes ?? [])]
  if (found.expiry !== undefined) {
    const { at, setting } = found.expiry
    const text = `the new password ${at <= Date.now() ? 'would have expired' : 'expires'} on ${new Date(at).toISOString().slice(0, 10)} (${setting})`
    if (at <= Date.now()) throw new ProviderError(`${text}: extend or remove that limit`)
    if (at <= neededUntil)
      throw new ProviderError(`${text}, before the next rotation: extend or remove that limit, or shorten \`every\``)
    notes.push(text)
  }
  return { notes, policy: found.policy }
}

async function requirePasswordsChecked(server: DatabaseServer, old: Credential): Promise<void> {
  if ((await server.lockout(old.login, old)) === undefined && (await server.accepts(scrambled(old))))
    throw new ProviderError('the database lets this machine in with any password')
}

async function confirmRetired(server: DatabaseServer, { old, next }: Change): Promise<string[]> {
  const lockout = await server.lockout(old.login, next)
  if (lockout !== undefined)
    return [`the old password was not tested, because a failed login can lock the account (${lockout})`]
  if (!(await server.accepts(old))) return []
  const fix =
    server.dialect.pooling === undefined
      ? 'it may be a secondary password, which an administrator ends with ALTER USER … DISCARD OLD PASSWORD'
      : `if a pooler has ${visible(old.login)} in its auth_file, remove that line and reload the pooler`
  throw new ProviderError(`Vault has the new password, but THE OLD ONE STILL WORKS: ${fix}`)
}

/** A password that nobody keeps. Its end satisfies a policy that asks for several characters of every class. */
function scrambled({ login }: Credential): Credential {
  return { login, value: sensitive(`${randomBytes(24).toString('base64url')}${'aZ9-'.repeat(12)}`) }
}

function requireInCharge(admin: ServerDsn, own: ServerDsn, users: readonly string[]): void {
  if (JSON.stringify(admin.endpoints) !== JSON.stringify(own.endpoints))
    throw new ProviderError('the connection and its admin differ in host or port')
  if (!users.includes(own.user ?? '')) throw new ProviderError('the login is not one of the users that the rule names')
  if (users.includes(admin.user ?? '')) throw new ProviderError('the admin is itself one of the users')
}

function dsnOf(kind: ServerDsn['kind'], connection: Connection): ServerDsn {
  const field = (name: string): string => connection.get(name)?.reveal() ?? ''
  if (!/^[\w.:-]+$/.test(field('host')) || field('login') === '' || field('password') === '')
    throw new ProviderError('a connection needs the name or address of a host, a login and a password')
  const dsn = connectionDsn(kind, connection)
  return {
    ...dsn,
    database: dsn.database || (kind === 'postgres' ? 'postgres' : ''),
    tls: { ...dsn.tls, cert: undefined, key: undefined },
  }
}
