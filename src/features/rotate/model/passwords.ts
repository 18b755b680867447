/**
 * The statements that change a user's password and count its sessions.
 *
 * Invariant: no statement log gets a password. PostgreSQL and MariaDB log statements as they are, so they are sent the
 * hash. MySQL takes passwords out itself, unless `log_raw` is on.
 */
import { createHash, createHmac, pbkdf2Sync, randomBytes } from 'node:crypto'
import type { ServerDsn, Session } from '../../../airflow/db/index.ts'

export interface Statements {
  /** Without a user it is the one of the session. Returns the reason if nothing was changed. */
  setPassword(session: Session, user: string | undefined, password: string): Promise<string | undefined>
  sessions(session: Session, user: string): Promise<number>
}

const quoted = (text: string, mark: string): string => `${mark}${text.replaceAll(mark, mark + mark)}${mark}`
const digest = (algorithm: string, data: string | Buffer): Buffer => createHash(algorithm).update(data).digest()

const postgres: Statements = {
  async setPassword(session, user, password) {
    const role = user === undefined ? 'SESSION_USER' : quoted(user, '"')
    // A user that takes on a common role at login would lack the right to change itself.
    if (user === undefined) await session.query('SET LOCAL ROLE NONE')
    await session.query(`ALTER ROLE ${role} PASSWORD '${scramVerifier(password)}'`)
    return undefined
  },
  async sessions(session, user) {
    return (await session.query('SELECT 1 FROM pg_catalog.pg_stat_activity WHERE usename = $1', [user])).length
  },
}

const ITERATIONS = 4096

/** RFC 5803. Generated passwords are visible ASCII, which SASLprep leaves as it is. */
function scramVerifier(password: string): string {
  const salt = randomBytes(16)
  const salted = pbkdf2Sync(password, salt, ITERATIONS, 32, 'sha256')
  const key = (name: string): Buffer => createHmac('sha256', salted).update(name).digest()
  const keys = [digest('sha256', key('Client Key')), key('Server Key')].map((one) => one.toString('base64'))
  return `SCRAM-SHA-256$${ITERATIONS}:${salt.toString('base64')}$${keys.join(':')}`
}

const mysql: Statements = {
  async setPassword(session, user, password) {
    const [server] = await session.query('SELECT VERSION() AS version')
    const isMariadb = String(server?.['version']).includes('MariaDB')
    const [raw] = await session.query("SHOW GLOBAL VARIABLES LIKE 'log_raw'")
    if (!isMariadb && raw?.['Value'] !== 'OFF') return 'log_raw is not known to be off, so MySQL could log the password'
    const text = isMariadb ? `*${digest('sha1', digest('sha1', password)).toString('hex').toUpperCase()}` : password
    await session.query("SET SESSION sql_mode = 'NO_BACKSLASH_ESCAPES'")
    const accounts = user === undefined ? [''] : await accountsOf(session, user)
    for (const account of accounts) await session.query(`SET PASSWORD ${account} = ${quoted(text, "'")}`)
    return accounts.length === 0 ? 'the database does not have this user' : undefined
  },
  async sessions(session, user) {
    // Without the privilege PROCESS the list would look empty, whereas this table is refused.
    await session.query('SELECT COUNT(*) FROM information_schema.innodb_trx')
    return (await session.query('SELECT 1 FROM information_schema.processlist WHERE user = ?', [user])).length
  },
}

/** A user has a password for each host that it may come from. */
async function accountsOf(session: Session, user: string): Promise<string[]> {
  const rows = await session.query('SELECT Host AS host FROM mysql.user WHERE User = ?', [user])
  return rows.map(({ host }) => `FOR ${quoted(user, "'")}@${quoted(String(host), "'")}`)
}

export const STATEMENTS: Readonly<Record<ServerDsn['kind'], Statements>> = { postgres, mysql }
