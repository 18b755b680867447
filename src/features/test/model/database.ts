/** Reads a PostgreSQL or MySQL connection as its hook does, and explains a failed login. Pure. */
import { isFalsy } from '../../../airflow/connection.ts'
import { AirflowDatabaseError, connectionDsn, type Failure, type ServerDsn } from '../../../airflow/db/index.ts'
import { isJsonObject, parseJsonText } from '../../../airflow/index.ts'
import { sensitive, visible } from '../../../base/sensitive/index.ts'
import { FAILURES, failed, unverified, type Verdict } from './result.ts'
import { fieldOf, type Subject } from './subject.ts'

export type DatabasePlan =
  /** `doubt` replaces a success: Airflow's driver would connect in another way. */
  | { readonly kind: 'login'; readonly dsn: ServerDsn; readonly doubt: Verdict | undefined }
  | { readonly kind: 'invalid'; readonly verdict: Verdict }
  | { readonly kind: 'unsupported'; readonly reason: string }

const words = (text: string): ReadonlySet<string> => new Set(text.trim().split(/\s+/))

/** PostgresHook passes `extra` to libpq, where these keys replace the connection's fields. */
const POSTGRES_OVERRIDES = { host: 'host', port: 'port', user: 'login', password: 'password', dbname: 'schema' }

/** Keys that the built-in test applies, that the hook keeps from libpq, or that do not affect a login. */
const POSTGRES_UNDERSTOOD = words(`
  host port user password dbname options sslmode sslrootcert sslcert sslkey
  iam redshift redshift-serverless cursor cluster-identifier workgroup-name aws_conn_id azure_conn_id
  sqlalchemy_scheme sqlalchemy_query application_name fallback_application_name client_encoding connect_timeout
  keepalives keepalives_idle keepalives_interval keepalives_count tcp_user_timeout sslcompression`)

/** The other parameters of libpq 18 and of the Python drivers. */
const POSTGRES_NOT_APPLIED = words(`
  hostaddr passfile service require_auth channel_binding replication gssencmode requiressl sslnegotiation sslpassword
  sslcertmode sslcrl sslcrldir sslsni sslkeylogfile requirepeer ssl_min_protocol_version ssl_max_protocol_version
  min_protocol_version max_protocol_version krbsrvname gsslib gssdelegation target_session_attrs load_balance_hosts
  scram_client_key scram_server_key oauth_issuer oauth_client_id oauth_client_secret oauth_scope
  database autocommit prepare_threshold`)

/** With no password at all, the driver would send the user's PGPASSWORD or ~/.pgpass. */
const NO_PASSWORD = 'the connection has no password'

const USE_AIRFLOW = "--airflow <python> tests it with Airflow's own driver"

export function planLogin(kind: ServerDsn['kind'], given: Subject): DatabasePlan {
  const subject = kind === 'postgres' ? withOverrides(given) : withSslObject(given)
  const extra = subject.extra.reveal()
  if (!isFalsy(extra['iam'])) return { kind: 'unsupported', reason: 'it logs in with a cloud token (extra.iam)' }
  if (!/^[\w.:-]+$/.test(fieldOf(subject, 'host')) || !isFalsy(extra['unix_socket']))
    return { kind: 'unsupported', reason: 'the built-in login needs a single host name or address' }
  if (fieldOf(subject, 'login') === '') return { kind: 'unsupported', reason: 'it has no login' }
  const port = fieldOf(subject, 'port')
  if (!/^\d*$/.test(port) || Number(port) >= 2 ** 16) return invalid('the port is not a number from 1 to 65535')
  try {
    const dsn = connectionDsn(kind, subject.fields)
    return kind === 'postgres' ? planPostgres(subject, dsn) : planMysql(subject, dsn)
  } catch (error) {
    if (!(error instanceof AirflowDatabaseError)) throw error
    return invalid(`extra.${kind === 'postgres' ? 'sslmode' : 'ssl_mode'} is not a TLS mode`)
  }
}

function planPostgres(subject: Subject, dsn: ServerDsn): DatabasePlan {
  const keys = Object.entries(subject.extra.reveal())
    .filter(([key, value]) => value !== null && !POSTGRES_UNDERSTOOD.has(key))
    .map(([key]) => key)
  const unknown = keys.filter((key) => !POSTGRES_NOT_APPLIED.has(key))
  if (unknown.length > 0)
    return invalid(`PostgreSQL's driver rejects ${namesOf(unknown)}`, 'extra may only have libpq parameters')
  if (!/^(?:|disable|allow|prefer|require|verify-ca|verify-full)$/.test(fieldOf(subject, 'extra.sslmode')))
    return invalid('extra.sslmode is not a TLS mode')
  const lacksCa = dsn.tls.mode.startsWith('verify') && fieldOf(subject, 'extra.sslrootcert') === ''
  const doubt =
    keys.length > 0
      ? unverified(`logged in, but without ${namesOf(keys)}`, USE_AIRFLOW)
      : lacksCa
        ? unverified("logged in, but with public CAs, which Airflow's driver does not use", 'set extra.sslrootcert')
        : undefined
  const login = {
    password: dsn.password || NO_PASSWORD,
    database: dsn.database || fieldOf(subject, 'login'),
    options: fieldOf(subject, 'extra.options') || undefined,
  }
  return { kind: 'login', dsn: { ...dsn, ...login }, doubt }
}

function planMysql(subject: Subject, dsn: ServerDsn): DatabasePlan {
  const usesSocket =
    fieldOf(subject, 'host') === 'localhost' && /^(?:|mysqlclient)$/.test(fieldOf(subject, 'extra.client'))
  const doubt = unverified(
    "logged in over TCP, but for localhost Airflow's driver uses a Unix socket",
    'set the host to 127.0.0.1',
  )
  return { kind: 'login', dsn, doubt: usesSocket ? doubt : undefined }
}

function withOverrides(subject: Subject): Subject {
  const fields = new Map(subject.fields)
  for (const [key, field] of Object.entries(POSTGRES_OVERRIDES)) {
    const value = fields.get(`extra.${key}`)
    if (value !== undefined) fields.set(field, value)
  }
  return { ...subject, fields }
}

/** MySqlHook also accepts `extra.ssl` as JSON text, which is how a URI has it. */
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
  login: FAILURES.login,
  origin: FAILURES.origin,
  unknown: FAILURES.database,
  permission: FAILURES.database,
  lost: FAILURES.closed,
  locked: failed('login', 'the account is locked'),
  expired: failed('login', 'the password has expired'),
  busy: failed('login', 'the server has no free connection or is starting up', 'try again later'),
}

export const UNREADABLE_TLS_FILE: Verdict = failed(
  'tls',
  'a certificate or key file of the connection cannot be used',
  "the path may exist only where Airflow's tasks run",
)

/** A timeout is not among these: only a further probe tells its step. */
export function databaseFailure({ failure, code, cause }: AirflowDatabaseError): Verdict {
  if (failure === undefined && code === 'import-database-tls')
    return cause === undefined ? FAILURES.tls : UNREADABLE_TLS_FILE
  return (
    (failure && VERDICTS[failure]) ??
    failed(
      'login',
      'the server responded with an unexpected error',
      "check the type and the port, and the server's log",
    )
  )
}
