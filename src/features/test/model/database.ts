/** Interprets a PostgreSQL or MySQL connection the way its hook does, and explains login failures. Pure. */
import { isFalsy } from '../../../airflow/connection.ts'
import { AirflowDatabaseError, connectionDsn, type Failure, type ServerDsn } from '../../../airflow/db/index.ts'
import { isJsonObject, type JsonObject, parseJsonText } from '../../../airflow/index.ts'
import { sensitive, visible } from '../../../base/sensitive/index.ts'
import { FAILURES, failed, unverified, type Verdict } from './result.ts'
import { fieldOf, type Subject } from './subject.ts'

export type DatabasePlan =
  /**
   * If the login succeeds and `caveat` is set, the test reports `caveat` instead of `ok`. A caveat means that Airflow's
   * driver would connect differently from the built-in test.
   */
  | { readonly kind: 'login'; readonly dsn: ServerDsn; readonly caveat: Verdict | undefined }
  | { readonly kind: 'invalid'; readonly verdict: Verdict }
  | { readonly kind: 'unsupported'; readonly reason: string }

const words = (text: string): ReadonlySet<string> => new Set(text.trim().split(/\s+/))

/** PostgresHook passes `extra` to libpq, where these keys replace the connection's fields. */
const POSTGRES_OVERRIDES = { host: 'host', port: 'port', user: 'login', password: 'password', dbname: 'schema' }

/**
 * Maps each key of `extra` to a pattern of supported values. These are values that the built-in test uses when
 * connecting, or that are known to work. The test reports `ok` only if all values are supported.
 */
type Checked = Readonly<Record<string, RegExp>>

const each = (keys: string, values: RegExp): Checked => Object.fromEntries([...words(keys)].map((key) => [key, values]))

const POSTGRES_CHECKED: Checked = {
  ...each('host port user password dbname options sslmode sslrootcert sslcert sslkey', /^/),
  // These keys are either labels that do not affect the connection, or settings that matter only when `iam` is set.
  ...each('application_name fallback_application_name iam aws_conn_id azure_conn_id', /^/),
  ...each('redshift redshift-serverless cluster-identifier workgroup-name', /^/),
  ...each('connect_timeout tcp_user_timeout', /^\d{1,9}$/),
  ...each('keepalives sslcompression', /^[01]$/),
  ...each('keepalives_idle keepalives_interval', /^[1-9]\d{0,3}$/),
  keepalives_count: /^[1-9]\d?$/,
  client_encoding: /^utf-?8$/i,
  // psycopg 3 has no realdictcursor.
  cursor: /^(?:dict|namedtuple)cursor$/i,
}

const MYSQL_CHECKED: Checked = {
  ...each('iam unix_socket', /^/),
  client: /^(?:mysqlclient|mysql-connector-python)$/,
  charset: /^(?:utf8|utf8mb4|latin1)$/i,
  cursor: /^(?:ss|dict|ssdict)cursor$/i,
}

/** The TLS keys of `extra`. MySqlHook passes different keys to each driver. */
const MYSQLCLIENT_TLS: Checked = { ssl_mode: /^[A-Z_]+$/, ...each('ssl.ca ssl.cert ssl.key', /^/) }
const CONNECTOR_TLS: Checked = each('ssl_ca ssl_cert ssl_key', /^/)

/** Parameters that libpq 18, the Python drivers or PostgresHook accept, but that the built-in test ignores. */
const POSTGRES_NOT_APPLIED = words(`
  hostaddr passfile service require_auth channel_binding replication gssencmode requiressl sslnegotiation sslpassword
  sslcertmode sslcrl sslcrldir sslsni sslkeylogfile requirepeer ssl_min_protocol_version ssl_max_protocol_version
  min_protocol_version max_protocol_version krbsrvname gsslib gssdelegation target_session_attrs load_balance_hosts
  scram_client_key scram_server_key oauth_issuer oauth_client_id oauth_client_secret oauth_scope
  database autocommit prepare_threshold sqlalchemy_scheme sqlalchemy_query`)

/**
 * A placeholder for a missing password. Given an empty password, the driver would send a password from this machine's
 * PGPASSWORD or ~/.pgpass.
 */
const NO_PASSWORD = 'the connection has no password'

export const USE_AIRFLOW: string = "pass --airflow <python> to test with Airflow's own driver"

export function planLogin(kind: ServerDsn['kind'], given: Subject): DatabasePlan {
  const subject = kind === 'postgres' ? withOverrides(given) : withSslObject(given)
  const extra = subject.extra.reveal()
  if (!isFalsy(extra['iam']))
    return { kind: 'unsupported', reason: 'the connection logs in with a cloud token (extra.iam)' }
  const fault = checkDatabaseHost(given)
  if (fault !== undefined) return { kind: 'invalid', verdict: fault }
  if (!/^[\w.:-]+$/.test(fieldOf(subject, 'host')) || !isFalsy(extra['unix_socket']))
    return { kind: 'unsupported', reason: 'the built-in login test requires a single host name or IP address' }
  if (fieldOf(subject, 'login') === '')
    return { kind: 'unsupported', reason: "the connection's `login` field is empty" }
  const port = fieldOf(subject, 'port')
  if (!/^\d*$/.test(port) || Number(port) >= 2 ** 16) return invalid('the port is not a number from 1 to 65535')
  try {
    const dsn = connectionDsn(kind, subject.fields)
    return kind === 'postgres' ? planPostgres(subject, dsn) : planMysql(subject, dsn)
  } catch (error) {
    if (!(error instanceof AirflowDatabaseError)) throw error
    return invalid(`extra.${kind === 'postgres' ? 'sslmode' : 'ssl_mode'} is not a valid TLS mode`)
  }
}

/**
 * Returns a failure if the host is malformed, for example if it contains a port. The PostgreSQL and MySQL drivers would
 * only report an unknown host name.
 */
export function checkDatabaseHost(subject: Subject): Verdict | undefined {
  const { type } = subject
  if (type !== 'postgres' && type !== 'mysql') return undefined
  if (fieldOf(subject, type === 'postgres' ? 'extra.hostaddr' : 'extra.unix_socket') !== '') return undefined
  const host = fieldOf(type === 'postgres' ? withOverrides(subject) : subject, 'host')
  if (host !== host.trim())
    return failed('settings', 'the host starts or ends with whitespace', 'remove the whitespace')
  if (/^[\w.-]+:\d+$/.test(host))
    return failed('settings', 'the host contains a port', 'move the port to the `port` field')
  return undefined
}

function uncheckedOf(extra: JsonObject, checked: Checked): Verdict | undefined {
  const keys = Object.entries(extra)
    .filter(
      ([key, value]) => typeof value === 'object' || !Object.hasOwn(checked, key) || !checked[key]?.test(`${value}`),
    )
    // Ignore null values in `extra`, as the hook does. Keep the keys that override a connection field, such as
    // `extra.host`, because they take effect even when null.
    .filter(([key, value]) => value !== null || Object.hasOwn(POSTGRES_OVERRIDES, key))
    .map(([key]) => key)
  return keys.length === 0 ? undefined : unverified(`logged in, but the test ignored ${namesOf(keys)}`, USE_AIRFLOW)
}

function planPostgres(subject: Subject, dsn: ServerDsn): DatabasePlan {
  const extra = subject.extra.reveal()
  const unknown = Object.keys(extra).filter(
    (key) => extra[key] !== null && !Object.hasOwn(POSTGRES_CHECKED, key) && !POSTGRES_NOT_APPLIED.has(key),
  )
  if (unknown.length > 0)
    return invalid(`PostgreSQL's driver rejects ${namesOf(unknown)}`, 'extra may contain only libpq parameters')
  if (!/^(?:|disable|allow|prefer|require|verify-ca|verify-full)$/.test(fieldOf(subject, 'extra.sslmode')))
    return invalid('extra.sslmode is not a valid TLS mode')
  const lacksCa = dsn.tls.mode.startsWith('verify') && fieldOf(subject, 'extra.sslrootcert') === ''
  const caveat =
    uncheckedOf(extra, POSTGRES_CHECKED) ??
    (lacksCa
      ? unverified(
          "logged in, but Airflow's driver may reject the server's certificate: this test trusts public CAs, and the driver does not",
          'set extra.sslrootcert',
        )
      : undefined)
  const login = {
    password: dsn.password || NO_PASSWORD,
    database: dsn.database || fieldOf(subject, 'login'),
    options: fieldOf(subject, 'extra.options') || undefined,
  }
  return { kind: 'login', dsn: { ...dsn, ...login }, caveat }
}

function planMysql(subject: Subject, dsn: ServerDsn): DatabasePlan {
  const isMysqlclient = /^(?:|mysqlclient)$/.test(fieldOf(subject, 'extra.client'))
  const usesSocket = fieldOf(subject, 'host') === 'localhost' && isMysqlclient
  const { ssl = null, ...rest } = subject.extra.reveal()
  const parsed = typeof ssl === 'string' ? parseJsonText(ssl)?.value : ssl
  const tls = isJsonObject(parsed)
    ? Object.fromEntries(Object.entries(parsed).map(([key, value]) => [`ssl.${key}`, value]))
    : { ssl }
  const checked = { ...MYSQL_CHECKED, ...(isMysqlclient ? MYSQLCLIENT_TLS : CONNECTOR_TLS) }
  const caveat = unverified(
    "logged in over TCP, but for localhost Airflow's driver uses a Unix socket",
    'set the host to 127.0.0.1',
  )
  return { kind: 'login', dsn, caveat: usesSocket ? caveat : uncheckedOf({ ...rest, ...tls }, checked) }
}

/** Returns the name of the field that PostgresHook takes the password from. */
export function postgresPassword({ fields }: Subject): string {
  return fields.has('extra.password') ? 'extra.password' : 'password'
}

function withOverrides(subject: Subject): Subject {
  const fields = new Map(subject.fields)
  for (const [key, field] of Object.entries(POSTGRES_OVERRIDES)) {
    const value = fields.get(`extra.${key}`)
    if (value !== undefined) fields.set(field, value)
  }
  return { ...subject, fields }
}

/** Expands `extra.ssl` if it is a JSON string, as it is in a connection URI. MySqlHook accepts that form too. */
function withSslObject(subject: Subject): Subject {
  const ssl = parseJsonText(fieldOf(subject, 'extra.ssl'))?.value
  const parts = Object.entries(isJsonObject(ssl) ? ssl : {}).flatMap(([key, value]) =>
    typeof value === 'string' ? [[`extra.ssl.${key}`, sensitive(value)] as const] : [],
  )
  return { ...subject, fields: new Map([...subject.fields, ...parts]) }
}

function namesOf(keys: readonly string[]): string {
  return keys.map((key) => `extra.${visible(key)}`).join(', ')
}

function invalid(message: string, hint?: string): DatabasePlan {
  return { kind: 'invalid', verdict: failed('settings', message, hint) }
}

const VERDICTS: Readonly<Partial<Record<Failure, Verdict>>> = {
  host: FAILURES.dns,
  refused: FAILURES.refused,
  tls: FAILURES.tls,
  'no-tls': FAILURES.noTls,
  login: FAILURES.login,
  origin: FAILURES.origin,
  unknown: FAILURES.database,
  permission: FAILURES.database,
  lost: FAILURES.closed,
  locked: failed('login', 'the account is locked'),
  expired: failed('login', 'the password has expired'),
  busy: failed('login', 'the server has too many connections or is still starting up', 'try again later'),
}

export const UNREADABLE_TLS_FILE: Verdict = failed(
  'tls',
  "the connection's certificate or key file is missing or invalid",
  "check the path; the file may exist only on the machines that run Airflow's tasks",
)

/**
 * Converts a database error to a test result. Timeouts are handled separately, because it takes another connection
 * attempt to find out which step timed out.
 */
export function databaseFailure({ failure, code, cause }: AirflowDatabaseError): Verdict {
  if (failure === undefined && code === 'import-database-tls')
    return cause === undefined ? FAILURES.tls : UNREADABLE_TLS_FILE
  return (
    (failure && VERDICTS[failure]) ??
    failed(
      'login',
      'the server responded with an unexpected error',
      "check the connection's type and port, and the server's log",
    )
  )
}
