/**
 * Inspects and changes the password of a MySQL or MariaDB user. A user has one account for each host that it can
 * connect from.
 */
import { createHash } from 'node:crypto'
import type { Session } from '../../../airflow/db/index.ts'
import { type Dialect, type Inspection, type PasswordChange, quoted, type Statements, type Users } from './dialect.ts'
import { missingGrants } from './mysql-grants.ts'
import type { Expiry, PasswordPolicy } from './rotator.ts'

export const MYSQL: Dialect = {
  inspect,
  expiry: async (session, changedAt) =>
    expiryOf(await serverOf(session), [await definitionOf(session, OWN_ACCOUNT)], changedAt),
  lockout,
  advice: 'Give both users the same grants',
  missingPrivileges,
  change,
  undo: async (session, user, back) => [await change(session, user, back)],
  endSessions: (user) =>
    `KILL for each row of SELECT id FROM information_schema.processlist WHERE user = ${quoted(user, "'")}`,
  async sessions(session, user) {
    // Run a query that fails without the PROCESS privilege. The process list itself gives no error without that
    // privilege, and just appears empty.
    await session.query('SELECT COUNT(*) FROM information_schema.innodb_trx')
    return (await session.query('SELECT 1 FROM information_schema.processlist WHERE user = ?', [user])).length
  },
}

interface Server {
  readonly isMariadb: boolean
  readonly variables: ReadonlyMap<string, string>
  /**
   * Whether the password must be sent in plaintext. MariaDB rejects a hash while a password validation plugin is
   * active.
   */
  readonly needsPlaintext: boolean
  /** The reason why the password would be written to a server log. Undefined if the password would not be logged. */
  readonly refusal: string | undefined
}

async function serverOf(session: Session): Promise<Server> {
  const rows = await session.query(
    `SHOW GLOBAL VARIABLES WHERE Variable_name LIKE '%password%' OR Variable_name IN ('version', 'log_raw', 'general_log')`,
  )
  const variables = new Map(rows.map((row) => [String(row['Variable_name']), String(row['Value'])]))
  const isMariadb = variables.get('version')?.includes('MariaDB') === true
  if (!isMariadb) {
    const refusal =
      variables.get('log_raw') === 'OFF'
        ? undefined
        : 'cannot confirm that log_raw is off, so MySQL could log the password'
    return { isMariadb, variables, needsPlaintext: true, refusal }
  }
  const plugins = await session.query(
    "SELECT 1 FROM information_schema.plugins WHERE plugin_type = 'PASSWORD VALIDATION' AND plugin_status = 'ACTIVE'",
  )
  const needsPlaintext = plugins.length > 0 && variables.get('strict_password_validation') === 'ON'
  const refusal =
    needsPlaintext && variables.get('general_log') !== 'OFF'
      ? 'password validation needs the password in plaintext, and the general log would record it: turn off general_log or strict_password_validation'
      : undefined
  return { isMariadb, variables, needsPlaintext, refusal }
}

async function change(session: Session, user: string | undefined, wanted: PasswordChange): Promise<Statements> {
  const server = await serverOf(session)
  if (server.refusal !== undefined) return { refusal: server.refusal }
  await session.query("SET SESSION sql_mode = 'NO_BACKSLASH_ESCAPES'")
  if (server.isMariadb && server.needsPlaintext) await session.query('SET SESSION slow_query_log = OFF')
  const value = valueOf(server, wanted)
  if (user === undefined) {
    const discard = (await mayDiscard(session, server)) ? ['ALTER USER USER() DISCARD OLD PASSWORD'] : []
    return { sql: [`SET PASSWORD = ${value}`, ...discard] }
  }
  const accounts = await accountsOf(session, user)
  if (accounts.length === 0) return { refusal: NO_ACCOUNT }
  const sql: string[] = []
  for (const { name } of accounts) {
    // MariaDB's SET PASSWORD changes only the first of several passwords.
    if (server.isMariadb && passwordsIn(await definitionOf(session, name)) > 1)
      sql.push(`ALTER USER ${name} IDENTIFIED VIA mysql_native_password USING ${value}`)
    else sql.push(`SET PASSWORD FOR ${name} = ${value}`)
    if (hasDualPasswords(server)) sql.push(`ALTER USER ${name} DISCARD OLD PASSWORD`)
  }
  return { sql }
}

const OWN_ACCOUNT = 'CURRENT_USER()'

/** Whether the server supports dual passwords, which were added in MySQL 8.0.14. */
function hasDualPasswords({ isMariadb, variables }: Server): boolean {
  return !isMariadb && !/^(?:5\.|8\.0\.(?:\d|1[0-3])\b)/.test(variables.get('version') ?? '')
}

/** Whether the session's user may discard their own secondary password. */
async function mayDiscard(session: Session, server: Server): Promise<boolean> {
  if (!hasDualPasswords(server)) return false
  const grants = await textsOf(session, 'SHOW GRANTS')
  return grants.some((line) => /^GRANT [^`]*\b(?:APPLICATION_PASSWORD_ADMIN|CREATE USER)\b/.test(line))
}

/** Returns the output of SHOW CREATE USER. It contains password hashes, so no part of it may be shown. */
async function definitionOf(session: Session, account: string): Promise<string> {
  return (await textsOf(session, `SHOW CREATE USER ${account}`)).join('\n')
}

/** Counts the passwords in a MariaDB account definition, such as `IDENTIFIED VIA a USING '…' OR b USING '…'`. */
function passwordsIn(definition: string): number {
  return definition.split(" USING '").length - 1
}

async function definitionsOf(session: Session, user: string | undefined): Promise<string[]> {
  const names = user === undefined ? [OWN_ACCOUNT] : (await accountsOf(session, user)).map(({ name }) => name)
  const definitions: string[] = []
  for (const name of names) definitions.push(await definitionOf(session, name))
  return definitions
}

async function lockout(session: Session, user: string | undefined): Promise<string | undefined> {
  const { isMariadb, variables } = await serverOf(session)
  if (isMariadb) return Number(variables.get('max_password_errors')) < 2 ** 32 - 1 ? 'max_password_errors' : undefined
  const locks = (text: string) => / FAILED_LOGIN_ATTEMPTS [1-9]/.test(text) && / PASSWORD_LOCK_TIME [1-9U]/.test(text)
  return (await definitionsOf(session, user)).some(locks) ? 'FAILED_LOGIN_ATTEMPTS' : undefined
}

function valueOf({ isMariadb, needsPlaintext, variables }: Server, { password, replaces }: PasswordChange): string {
  if (!needsPlaintext) {
    const hash = createHash('sha1').update(createHash('sha1').update(password).digest())
    return `'*${hash.digest('hex').toUpperCase()}'`
  }
  if (isMariadb) return `PASSWORD(${quoted(password, "'")})`
  // Detect support for the REPLACE clause through the `password_require_current` variable. Both were added in MySQL
  // 8.0.13.
  const hasReplace = replaces !== undefined && variables.has('password_require_current')
  return `${quoted(password, "'")}${hasReplace ? ` REPLACE ${quoted(replaces, "'")}` : ''}`
}

const NO_ACCOUNT = 'the user to be rotated does not exist in the database'
const PASSWORD_PLUGINS = ['', 'mysql_native_password', 'caching_sha2_password', 'sha256_password']
const PASSWORDLESS_PLUGINS = ['unix_socket', 'auth_socket', 'mysql_no_login']

interface Account {
  /** The account as `'user'@'host'`, quoted for the NO_BACKSLASH_ESCAPES SQL mode. */
  readonly name: string
  readonly host: string
  readonly plugin: string
}

async function accountsOf(session: Session, user: string): Promise<Account[]> {
  await session.query("SET SESSION sql_mode = 'NO_BACKSLASH_ESCAPES'")
  const rows = await session.query('SELECT Host AS host, plugin FROM mysql.user WHERE User = ?', [user])
  return rows
    .map((row) => ({ host: String(row['host']), plugin: String(row['plugin']) }))
    .filter(({ plugin }) => !PASSWORDLESS_PLUGINS.includes(plugin))
    .map((account) => ({ ...account, name: `${quoted(user, "'")}@${quoted(account.host, "'")}` }))
}

async function inspect(session: Session, { next, isAdmin }: Users): Promise<Inspection> {
  const server = await serverOf(session)
  if (server.refusal !== undefined) return { refusal: server.refusal }
  const policy = policyOf(server.variables)
  const definitions = await definitionsOf(session, isAdmin ? next : undefined)
  const expiry = expiryOf(server, definitions, Date.now())
  if (definitions.some((text) => / ACCOUNT LOCK\b/.test(text)))
    return { refusal: 'the user to be rotated is locked (ACCOUNT LOCK)' }
  const alternatives = server.isMariadb ? definitions.filter((text) => / IDENTIFIED VIA .* OR /.test(text)) : []
  if (alternatives.some((text) => !isAdmin || passwordsIn(text) < 2))
    return {
      refusal:
        'the account has several authentication methods (IDENTIFIED VIA … OR …), and SET PASSWORD cannot replace them all: switch it to a single password with ALTER USER … IDENTIFIED BY',
    }
  if (isAdmin) {
    const accounts = await accountsOf(session, next)
    if (accounts.length === 0) return { refusal: NO_ACCOUNT }
    if (accounts.some(({ plugin }) => !PASSWORD_PLUGINS.includes(plugin)))
      return {
        refusal: "one of this user's accounts uses an authentication plugin whose password Plenum cannot change",
      }
    return { policy, expiry }
  }
  const [row] = await session.query('SELECT CURRENT_USER() AS account')
  if (!String(row?.['account']).endsWith('@%'))
    return {
      refusal:
        "this machine logs in with a host-specific account (CURRENT_USER()), and workers may use a different account: add `admin` and `users` to the rotation rule to change all of the user's accounts",
    }
  const notes = [
    ...(hasDualPasswords(server) && !(await mayDiscard(session, server))
      ? [
          'if the account has a secondary password (RETAIN CURRENT PASSWORD), it remains valid. To discard it, Plenum needs either the APPLICATION_PASSWORD_ADMIN privilege or `admin` in the rotation rule',
        ]
      : []),
    "only the user's wildcard account (host '%', CURRENT_USER()) was changed; to change host-specific accounts too, add `admin` to the rotation rule",
  ]
  return { policy, notes, expiry }
}

function expiryOf({ variables }: Server, definitions: readonly string[], changedAt: number): Expiry | undefined {
  let days = Infinity
  for (const text of definitions) {
    const [, own] = / PASSWORD EXPIRE INTERVAL (\d+) DAY/.exec(text) ?? []
    if (!text.includes(' PASSWORD EXPIRE NEVER'))
      days = Math.min(days, Number(own ?? variables.get('default_password_lifetime')) || Infinity)
  }
  return days === Infinity ? undefined : { at: changedAt + days * 86_400_000, setting: 'PASSWORD EXPIRE' }
}

/**
 * Reads the password policy from the settings of MySQL's validate_password (component or plugin) or MariaDB's
 * simple_password_check.
 */
function policyOf(variables: Server['variables']): PasswordPolicy | undefined {
  const mysql = (name: string) =>
    variables.get(`validate_password.${name}`) ?? variables.get(`validate_password_${name}`)
  const mariadb = (name: string) => variables.get(`simple_password_check_${name}`)
  const length = mysql('length') ?? mariadb('minimal_length')
  if (length === undefined) return undefined
  const count = (inMysql: string, inMariadb: string): number =>
    mysql('policy') === 'LOW' ? 0 : Number(mysql(inMysql) ?? mariadb(inMariadb) ?? 0)
  return {
    length: Number(length),
    eachCase: count('mixed_case_count', 'letters_same_case'),
    digits: count('number_count', 'digits'),
    special: count('special_char_count', 'other_characters'),
  }
}

async function missingPrivileges(session: Session, { current, next }: Users): Promise<string[]> {
  const { isMariadb } = await serverOf(session)
  const grantsOf = async (user: string, { name, host }: Account): Promise<string[]> => {
    const grants = await textsOf(session, `SHOW GRANTS FOR ${name}`)
    // MariaDB lists the default role among the grants.
    if (isMariadb) return grants
    const sql = 'SELECT DEFAULT_ROLE_USER AS name FROM mysql.default_roles WHERE USER = ? AND HOST = ?'
    const roles = grants.some((line) => !line.includes(' ON ')) ? await session.query(sql, [user, host]) : []
    return [...grants, ...roles.map((role) => `SET DEFAULT ROLE \`${String(role['name'])}\` FOR \``)]
  }
  const idle = await accountsOf(session, next)
  const missing: string[] = []
  for (const account of await accountsOf(session, current)) {
    const twin = idle.find(({ host }) => host === account.host) ?? idle.find(({ host }) => host === '%')
    if (twin === undefined) missing.push(`an account for the host ${account.host}`)
    else missing.push(...missingGrants(await grantsOf(current, account), await grantsOf(next, twin)))
  }
  return missing
}

async function textsOf(session: Session, sql: string): Promise<string[]> {
  return (await session.query(sql)).map((row) => String(Object.values(row)[0]))
}
