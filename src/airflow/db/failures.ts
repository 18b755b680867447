/**
 * Converts a database driver's error to an `AirflowDatabaseError` with a code and a hint.
 *
 * Invariant: only the driver's error code is passed on, and `cause` is never set. The rest of a driver's error can leak
 * data, such as user names, whole rows or (in MySQL) the SQL statement.
 */
import { sensitive } from '../../base/sensitive/index.ts'
import type { FindingCode } from '../../base/findings/index.ts'
import { AirflowDatabaseError, type Failure } from './errors.ts'
import { withTimeLimit } from '../../base/concurrency/index.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** Maps PostgreSQL SQLSTATEs, MySQL error names, and system and TLS error codes to kinds of failure. */
const FAILURES: ReadonlyMap<string, Failure> = new Map([
  ['ECONNREFUSED', 'refused'],
  ['ENOENT', 'refused'],
  ['EHOSTUNREACH', 'refused'],
  ['ENETUNREACH', 'refused'],
  ['EACCES', 'refused'],
  ['ENOTFOUND', 'host'],
  ['EAI_AGAIN', 'host'],
  ['ETIMEDOUT', 'timeout'],
  ['57014', 'timeout'],
  ['PROTOCOL_SEQUENCE_TIMEOUT', 'timeout'],
  ['28P01', 'login'],
  ['28000', 'login'],
  ['ER_ACCESS_DENIED_ERROR', 'login'],
  ['ER_ACCESS_DENIED_NO_PASSWORD_ERROR', 'login'],
  ['ER_ACCOUNT_HAS_BEEN_LOCKED', 'locked'],
  ['ER_USER_ACCESS_DENIED_FOR_USER_ACCOUNT_BLOCKED_BY_PASSWORD_LOCK', 'locked'],
  ['ER_USER_IS_BLOCKED', 'locked'],
  ['ER_MUST_CHANGE_PASSWORD', 'expired'],
  ['ER_MUST_CHANGE_PASSWORD_LOGIN', 'expired'],
  // MySQL 8.4 also returns this error for some users that do not exist.
  ['ER_PLUGIN_IS_NOT_LOADED', 'login'],
  ['ER_HOST_NOT_PRIVILEGED', 'origin'],
  ['ER_HOST_IS_BLOCKED', 'origin'],
  ['ER_NOT_VALID_PASSWORD', 'password-policy'],
  ['3D000', 'unknown'],
  ['ER_BAD_DB_ERROR', 'unknown'],
  ['HANDSHAKE_NO_SSL_SUPPORT', 'no-tls'],
  ['HANDSHAKE_SSL_ERROR', 'tls'],
  ['ER_SECURE_TRANSPORT_REQUIRED', 'tls'],
  ['EPROTO', 'tls'],
  ['DEPTH_ZERO_SELF_SIGNED_CERT', 'tls'],
  ['SELF_SIGNED_CERT_IN_CHAIN', 'tls'],
  ['UNABLE_TO_VERIFY_LEAF_SIGNATURE', 'tls'],
  ['UNABLE_TO_GET_ISSUER_CERT', 'tls'],
  ['UNABLE_TO_GET_ISSUER_CERT_LOCALLY', 'tls'],
  ['CERT_HAS_EXPIRED', 'tls'],
  ['42501', 'permission'],
  ['ER_DBACCESS_DENIED_ERROR', 'permission'],
  ['ER_TABLEACCESS_DENIED_ERROR', 'permission'],
  ['ER_COLUMNACCESS_DENIED_ERROR', 'permission'],
  ['42P01', 'tables'],
  ['ER_NO_SUCH_TABLE', 'tables'],
  ['42703', 'columns'],
  ['ER_BAD_FIELD_ERROR', 'columns'],
  ['53300', 'busy'],
  ['57P03', 'busy'],
  ['40001', 'busy'],
  ['40P01', 'busy'],
  ['55P03', 'busy'],
  ['ER_CON_COUNT_ERROR', 'busy'],
  ['ER_TOO_MANY_USER_CONNECTIONS', 'busy'],
  ['ER_USER_LIMIT_REACHED', 'busy'],
  ['ER_LOCK_WAIT_TIMEOUT', 'busy'],
  ['ER_LOCK_DEADLOCK', 'busy'],
  ['25006', 'read-only'],
  ['ER_OPTION_PREVENTS_STATEMENT', 'read-only'],
  ['ER_CANT_EXECUTE_IN_READ_ONLY_TRANSACTION', 'read-only'],
  ['ECONNRESET', 'lost'],
  ['EPIPE', 'lost'],
  ['57P01', 'lost'],
  ['57P02', 'lost'],
  ['PROTOCOL_CONNECTION_LOST', 'lost'],
  ['ER_SERVER_SHUTDOWN', 'lost'],
  ['23505', 'changed'],
  ['ER_DUP_ENTRY', 'changed'],
])

/**
 * Maps two MariaDB error numbers to their correct names. The driver names these errors incorrectly, because MySQL uses
 * the same numbers for bulk load errors.
 */
const MARIADB_CODES: ReadonlyMap<unknown, string> = new Map([
  [4150, 'ER_USER_IS_BLOCKED'],
  [4151, 'ER_ACCOUNT_HAS_BEEN_LOCKED'],
])

/**
 * Describes which database was being accessed and how, for use in error messages. `label` is the database's display
 * name.
 */
export interface Attempt {
  readonly label: string
  readonly access: 'read' | 'write'
  /**
   * The PostgreSQL schema, such as `public`, or the MySQL database. The hint for a permission error uses it to suggest
   * GRANT statements.
   */
  readonly schema: string | undefined
}

/** Converts a driver's error to an `AirflowDatabaseError`. An `AirflowDatabaseError` is returned unchanged. */
export function failureOf(error: unknown, attempt: Attempt): AirflowDatabaseError {
  if (error instanceof AirflowDatabaseError) return error
  const driverMessage = error instanceof Error ? sensitive(error.message) : undefined
  return Object.assign(classify(error, attempt), { driverMessage })
}

function classify(error: unknown, attempt: Attempt): AirflowDatabaseError {
  const code = codeOf(error)
  const failure = failureFor(code)
  if (failure === undefined) {
    const suffix = code === undefined ? '' : ` (${code})`
    return new AirflowDatabaseError(
      'import-database-failed',
      `${attempt.label}: the database rejected the request${suffix}`,
      {
        hint: "check the database server's log; the tables may belong to an Airflow version that Plenum does not support",
      },
    )
  }
  return failed(failure, attempt)
}

/** Creates the error for a known kind of failure. */
export function failed(failure: Failure, attempt: Attempt): AirflowDatabaseError {
  const { code, text, hint } = MESSAGES[failure](attempt)
  return Object.assign(new AirflowDatabaseError(code, `${attempt.label}: ${text}`, { hint }), { failure })
}

export function codeOf(error: unknown): string | undefined {
  if (typeof error !== 'object' || error === null || !('code' in error)) return undefined
  if ('errno' in error && MARIADB_CODES.has(error.errno)) return MARIADB_CODES.get(error.errno)
  return typeof error.code === 'string' && /^[A-Za-z0-9_]{1,80}$/.test(error.code) ? error.code : undefined
}

function failureFor(code: string | undefined): Failure | undefined {
  if (code === undefined) return undefined
  return FAILURES.get(code) ?? (/^(?:ERR_TLS_|ERR_SSL_|ERR_OSSL_)/.test(code) ? 'tls' : undefined)
}

interface FailureMessage {
  readonly code: FindingCode
  readonly text: string
  readonly hint: string
}

const MESSAGES: Readonly<Record<Failure, (attempt: Attempt) => FailureMessage>> = {
  refused: () => ({
    code: 'import-database-refused',
    text: 'cannot connect to the server',
    hint: `check that the database is running and reachable from this machine; ${plenum('import airflow-db --compose DIR')} needs no published port`,
  }),
  host: () => ({
    code: 'import-database-host',
    text: 'unknown host',
    hint: 'use an address that works from this machine; Compose and Kubernetes service names resolve only inside their network',
  }),
  timeout: () => ({
    code: 'import-database-timeout',
    text: 'timed out waiting for the database',
    hint: 'check whether a firewall is dropping the traffic or the tables are locked',
  }),
  login: () => ({
    code: 'import-database-login',
    text: 'login failed',
    hint: 'check that the user and password in the URL are correct and percent-encoded, and that the user may log in from this machine',
  }),
  origin: () => ({
    code: 'import-database-login',
    text: 'this user is not allowed to log in from this machine',
    hint: "check pg_hba.conf (PostgreSQL) or the account's host (MySQL), and whether the server requires TLS",
  }),
  locked: () => ({
    code: 'import-database-login',
    text: 'the account is locked',
    hint: 'unlock the account with ALTER USER … ACCOUNT UNLOCK; if MariaDB blocked it after too many failed logins (max_password_errors), run FLUSH PRIVILEGES',
  }),
  expired: () => ({
    code: 'import-database-login',
    text: 'the password has expired',
    hint: 'set a new password in the database',
  }),
  'password-policy': () => ({
    code: 'import-database-failed',
    text: "the password does not meet the database's password policy",
    hint: "see the server's password validation settings",
  }),
  unknown: () => ({
    code: 'import-database-unknown',
    text: 'the database does not exist on this server',
    hint: 'check the database name after the last "/" in the URL',
  }),
  tls: () => ({
    code: 'import-database-tls',
    text: "the TLS settings in the URL do not match the server's",
    hint: 'check sslmode and sslrootcert (PostgreSQL) or ssl_mode and ssl_ca (MySQL) in the URL',
  }),
  'no-tls': (attempt) => MESSAGES.tls(attempt),
  permission: (attempt) => ({
    code: 'import-database-permission',
    text: `this user does not have permission to ${attempt.access === 'read' ? 'read' : 'change'} Airflow's tables`,
    hint: grants(attempt),
  }),
  tables: (attempt) => ({
    code: 'import-database-tables',
    text: 'tables "connection" and "variable" not found',
    hint:
      attempt.schema === undefined
        ? "check that this is Airflow's database and that `airflow db migrate` has run; for a non-default schema, pass --schema"
        : "check that this is Airflow's database and schema, and that `airflow db migrate` has run",
  }),
  columns: () => ({
    code: 'import-database-columns',
    text: 'the tables are missing columns that every Airflow version has',
    hint: "check whether an Airflow migration is running; if not, these are not Airflow's tables",
  }),
  busy: () => ({
    code: 'import-database-busy',
    text: 'the database is busy: no connection is free, or a lock is held',
    hint: 'try again in a moment',
  }),
  'read-only': () => ({
    code: 'import-database-read-only',
    text: 'the database is read-only',
    hint: 'connect to the primary; this server is a replica or is set to read-only',
  }),
  lost: () => ({
    code: 'import-database-lost',
    text: 'the connection was lost',
    hint: 'try again; the database may have restarted, or a proxy or firewall closed the connection',
  }),
  changed: () => ({
    code: 'finish-row-changed',
    text: 'cannot restore a row, because another row has the same id or name; nothing was changed',
    hint: 'rename or delete the conflicting connection or variable in Airflow first',
  }),
}

const READ_GRANTS = 'SELECT'
const WRITE_GRANTS = 'SELECT, INSERT, UPDATE, DELETE'

/**
 * Returns a hint that lists the required grants. Access to `connection` and `variable` is enough. The other tables are
 * optional: Plenum reads only team names and the Airflow version from them.
 */
function grants({ access, schema, label }: Attempt): string {
  const privileges = access === 'read' ? READ_GRANTS : WRITE_GRANTS
  if (label.startsWith('SQLite'))
    return "run the command as Airflow's user, or give the current user access to the file"
  if (label.startsWith('MySQL')) {
    const tables = ['connection', 'variable'].map(
      (table) => `GRANT ${privileges} ON \`${schema ?? 'airflow'}\`.\`${table}\` TO …`,
    )
    return `ask the database owner to run: ${tables.join('; ')}`
  }
  const place = schema ?? 'public'
  return `ask the database owner to run: GRANT USAGE ON SCHEMA "${place}" TO …; GRANT ${privileges} ON "${place}".connection, "${place}".variable TO …`
}

/**
 * Waits up to `ms` for `work`. On timeout, calls `onTimeout` to close the connection and rejects with
 * 'import-database-timeout'.
 */
export function withDatabaseTimeout<T>(
  work: Promise<T>,
  ms: number,
  attempt: Attempt,
  onTimeout: () => void,
): Promise<T> {
  return withTimeLimit(work, ms, () => {
    onTimeout()
    return failed('timeout', attempt)
  })
}
