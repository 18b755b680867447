/** Inspects and changes the password of a PostgreSQL user, directly or through a pooler such as PgBouncer. */
import { createHash, createHmac, pbkdf2Sync, randomBytes } from 'node:crypto'
import type { ScramSalt, Session } from '../../../airflow/db/index.ts'
import { type Dialect, type Inspection, quoted, type Users } from './dialect.ts'
import { missingPrivileges } from './postgres-privileges.ts'
import type { Expiry } from './rotator.ts'

export const POSTGRES: Dialect = {
  inspect,
  expiry: async (session) => expiryOf(await roleOf(session, undefined)),
  advice:
    'Give both users the same privileges and settings. Alternatively, assign the objects, row policies and user mappings to one role that both users assume: ALTER ROLE … SET role = …',
  missingPrivileges,
  change: async (_, user, { password }) => ({ sql: [alterRole(user, scramVerifier(password))] }),
  async undo(session, user, { login, password, salt }) {
    const scram = { sql: [alterRole(user, scramVerifier(password, salt))] }
    // Reuse the old salt to restore exactly the same SCRAM verifier. A pooler may have a copy of the verifier, and can
    // log in only if its copy matches the server's.
    if (salt !== undefined) return [scram]
    const md5 = { sql: [alterRole(user, `md5${createHash('md5').update(`${password}${login}`).digest('hex')}`)] }
    const [setting] = await session.query('SHOW password_encryption')
    return setting?.['password_encryption'] === 'md5' ? [md5, scram, md5] : [scram, md5, scram]
  },
  async sessions(session, user) {
    return (await session.query('SELECT 1 FROM pg_catalog.pg_stat_activity WHERE usename = $1', [user])).length
  },
  endSessions: (user) => `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = ${quoted(user, "'")}`,
  pooling: {
    async now(session) {
      const [row] = await session.query('SELECT EXTRACT(epoch FROM pg_catalog.clock_timestamp())::text AS now')
      return String(row?.['now'])
    },
    async requireNewerThan(session, since) {
      await session.query('SET LOCAL ROLE NONE')
      await session.query(
        `SELECT pg_catalog.pg_terminate_backend(pid) FROM pg_catalog.pg_stat_activity
         WHERE pid = pg_catalog.pg_backend_pid() AND EXTRACT(epoch FROM backend_start) < $1`,
        [since],
      )
    },
  },
}

/**
 * Returns the SQL that sets the password. It ends with `BEGIN`, because an open transaction stops a pooler from handing
 * the server connection to another client.
 */
function alterRole(user: string | undefined, verifier: string): string {
  // A user can be configured to assume a shared role at login, and that role cannot change the user's password. `SET
  // LOCAL ROLE NONE` switches back to the user.
  const role = user === undefined ? 'SET LOCAL ROLE NONE; ALTER ROLE SESSION_USER' : `ALTER ROLE ${quoted(user, '"')}`
  return `${role} PASSWORD '${verifier}'; COMMIT; BEGIN`
}

/** Reads a user's row from pg_roles. `user` defaults to the session's user. */
async function roleOf(session: Session, user: string | undefined): Promise<Role | undefined> {
  const [role] = await session.query(
    `SELECT rolname, rolcanlogin, EXTRACT(epoch FROM rolvaliduntil)::text AS until
     FROM pg_catalog.pg_roles WHERE rolname = ${user === undefined ? 'SESSION_USER' : '$1'}`,
    user === undefined ? [] : [user],
  )
  return role
}

type Role = Readonly<Record<string, unknown>>

function expiryOf(role: Role | undefined): Expiry | undefined {
  const at = Number(role?.['until'] ?? Infinity) * 1000
  return at === Infinity ? undefined : { at: Math.max(0, at), setting: 'VALID UNTIL' }
}

async function inspect(session: Session, { next, isAdmin }: Users): Promise<Inspection> {
  const role = await roleOf(session, isAdmin ? next : undefined)
  if (role === undefined) return { refusal: 'the user to be rotated does not exist in the database' }
  // Some hosted proxies expect logins of the form `user@server` or `user.tenant`.
  const name = String(role['rolname'])
  if (next !== name && !['@', '.'].some((mark) => next.startsWith(name + mark)))
    return {
      refusal: 'this password belongs to a connection pooler, which logs in to the database as a different user',
    }
  if (role['rolcanlogin'] !== true) return { refusal: 'the user to be rotated has NOLOGIN' }
  return { expiry: expiryOf(role) }
}

/**
 * Builds a SCRAM verifier (RFC 5803). Applies NFKC normalization instead of full SASLprep, which is enough for
 * passwords that can be typed on a keyboard.
 */
function scramVerifier(password: string, { salt, iterations }: ScramSalt = newSalt()): string {
  const salted = pbkdf2Sync(password.normalize('NFKC'), Buffer.from(salt, 'base64'), iterations, 32, 'sha256')
  const key = (name: string): Buffer => createHmac('sha256', salted).update(name).digest()
  const keys = [createHash('sha256').update(key('Client Key')).digest(), key('Server Key')]
  return `SCRAM-SHA-256$${iterations}:${salt}$${keys.map((one) => one.toString('base64')).join(':')}`
}

function newSalt(): ScramSalt {
  return { salt: randomBytes(16).toString('base64'), iterations: 4096 }
}
