/**
 * Parses `sql_alchemy_conn`, Airflow's database URL, following SQLAlchemy's rules.
 *
 *   postgresql+psycopg2://user:p%40ss@db.example.com:5432/airflow?sslmode=verify-full&sslrootcert=/etc/ca.pem
 *   mysql+pymysql://user:…@db/airflow?unix_socket=/run/mysqld/mysqld.sock
 *   sqlite:////home/airflow/airflow.db
 *
 * Invariant: errors and labels never contain the user, password or query. A host, database or query that contains "@"
 * is rejected, because it probably includes part of a password that was not percent-encoded.
 *
 * The driver name (`+psycopg2`) is ignored. Drivers use different names for a few parameters, and the common names are
 * supported. Other parameters are ignored, because they are meant for the Python driver.
 */
import { resolve } from 'node:path'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { AirflowDatabaseError } from './errors.ts'
import { mysqlTls, postgresTls, type DsnTlsOptions } from './dsn-tls.ts'
import { unquote } from '../python-url.ts'

export type DatabaseKind = 'postgres' | 'mysql' | 'sqlite'

export interface DatabaseTarget {
  readonly kind: DatabaseKind
  /** The database URL, without the driver name. */
  readonly dsn: Sensitive<string>
  /** The display name, without credentials: `PostgreSQL at db.example.com:5432/airflow`. */
  readonly label: string
  /** The value of Airflow's `[database] sql_alchemy_schema` setting. */
  readonly schema: string | undefined
}

export interface Endpoint {
  /**
   * Determines what `path` means. For `tcp`, `path` is the host. For `socket`, `path` is the socket's folder
   * (PostgreSQL) or the socket file (MySQL).
   */
  readonly kind: 'tcp' | 'socket'
  readonly path: string
  readonly port: number
}

export interface ServerDsn {
  readonly kind: 'postgres' | 'mysql'
  readonly user: string | undefined
  readonly password: string | undefined
  /** The servers to try, in order. */
  readonly endpoints: readonly [Endpoint, ...Endpoint[]]
  readonly database: string
  readonly tls: DsnTlsOptions
  /** PostgreSQL's `options` parameter, such as `-csearch_path=airflow`. */
  readonly options: string | undefined
}

export interface SqliteDsn {
  readonly kind: 'sqlite'
  /** The absolute path of the database file. */
  readonly path: string
}

export type Dsn = ServerDsn | SqliteDsn

/** @throws {AirflowDatabaseError} 'import-dsn' */
export function parseDsn(dsn: Sensitive<string>, { schema }: { readonly schema?: string } = {}): DatabaseTarget {
  const parsed = readDsn(dsn)
  return {
    kind: parsed.kind,
    dsn: dsn.map((text) => text.trim().replace(/^[\w+]+/, SCHEMES[parsed.kind])),
    label: labelOf(parsed),
    schema: schema === '' ? undefined : schema,
  }
}

const SCHEMES: Readonly<Record<DatabaseKind, string>> = { postgres: 'postgresql', mysql: 'mysql', sqlite: 'sqlite' }

const KINDS: ReadonlyMap<string, DatabaseKind> = new Map([
  ['postgresql', 'postgres'],
  ['postgres', 'postgres'],
  ['mysql', 'mysql'],
  ['mariadb', 'mysql'],
  ['sqlite', 'sqlite'],
])

/** Splits a URL into its parts as SQLAlchemy does. A password may contain any character except "@". */
const URL_PARTS =
  /^(?<name>[\w+]+):\/\/(?:(?<user>[^:/]*)(?::(?<password>[^@]*))?@)?(?:\[(?<v6>[^/?\]]+)\]|(?<host>[^/:?]*))(?::(?<port>[^/?]*))?(?:\/(?<database>[^?]*))?(?:\?(?<query>.*))?$/su

/**
 * Parses a URL into connection parameters. The result contains plaintext credentials, so use it only to connect to the
 * database.
 * @throws {AirflowDatabaseError} 'import-dsn'
 */
export function readDsn(dsn: Sensitive<string>): Dsn {
  const parts = URL_PARTS.exec(dsn.reveal().trim())?.groups
  if (parts === undefined) throw refused('expected a URL such as postgresql://user:password@host:5432/airflow')
  const kind = KINDS.get((parts['name'] ?? '').split('+', 1)[0]?.toLowerCase() ?? '')
  if (kind === undefined) throw refused('the scheme must be postgresql, mysql or sqlite')
  if (parts['query']?.includes('@') === true) throw invalidCharactersError('query')
  const query = new URLSearchParams(parts['query'] ?? '')
  if (kind === 'sqlite') return sqliteDsn(parts, query)
  const database = parts['database'] || query.get('dbname') || query.get('database') || ''
  if (database === '') throw refused('missing database name after the host')
  if (/[@\s\p{Cc}]/u.test(database)) throw invalidCharactersError('database')
  return {
    kind,
    user: credential(parts['user'], query.get('user')),
    password: credential(parts['password'], query.get('password')),
    endpoints: kind === 'postgres' ? postgresEndpoints(parts, query) : [mysqlEndpoint(parts, query)],
    database,
    tls: kind === 'postgres' ? postgresTls(query) : mysqlTls(query),
    options: kind === 'postgres' ? (query.get('options') ?? undefined) : undefined,
  }
}

type Parts = Readonly<Record<string, string | undefined>>

const POSTGRES_PORT = 5432
const MYSQL_PORT = 3306
/**
 * The socket folder that libpq uses if no host is specified. This is its location on Debian, Red Hat and the official
 * images.
 */
const POSTGRES_SOCKETS = '/var/run/postgresql'

/** Returns the servers of a PostgreSQL URL. `?host=` and `?port=` may be repeated or contain comma-separated lists. */
function postgresEndpoints(parts: Parts, query: URLSearchParams): [Endpoint, ...Endpoint[]] {
  const ports = query.getAll('port').flatMap((text) => text.split(','))
  const own = parts['v6'] ?? parts['host'] ?? ''
  const listed = query.getAll('host').flatMap((text) => text.split(','))
  const portAt = (index: number): number => portOf(parts['port'] ?? ports[index] ?? ports[0], POSTGRES_PORT)
  if (listed.length === 0) return [endpoint(own === '' ? POSTGRES_SOCKETS : own, portAt(0))]
  const [first, ...rest] = listed.map((text, index) => {
    const { host, port } = /^(?<host>[^:]+):(?<port>\d+)$/.exec(text)?.groups ?? { host: text, port: undefined }
    return endpoint(host ?? text, port === undefined ? portAt(index) : portOf(port, POSTGRES_PORT))
  })
  return first === undefined ? [endpoint(own, portAt(0))] : [first, ...rest]
}

function mysqlEndpoint(parts: Parts, query: URLSearchParams): Endpoint {
  const port = portOf(parts['port'] ?? query.get('port') ?? undefined, MYSQL_PORT)
  const socket = query.get('unix_socket')
  if (socket !== null && socket !== '') return endpoint(socket, port)
  return endpoint(parts['v6'] ?? (parts['host'] || query.get('host') || 'localhost'), port)
}

function endpoint(host: string, port: number): Endpoint {
  if (host.startsWith('/')) {
    if (/[@\p{Cc}]/u.test(host)) throw invalidCharactersError('host')
    return { kind: 'socket', path: host, port }
  }
  if (!/^[\p{L}\p{N}._:%-]+$/u.test(host)) throw invalidCharactersError('host')
  return { kind: 'tcp', path: host, port }
}

function portOf(text: string | undefined, fallback: number): number {
  if (text === undefined || text === '') return fallback
  const port = /^\d{1,5}$/.test(text) ? Number(text) : 0
  if (port < 1 || port > 65_535) {
    throw refused('invalid port after the host; check that any ":", "/" or "@" in the password is percent-encoded')
  }
  return port
}

function credential(text: string | undefined, otherwise: string | null): string | undefined {
  return text === undefined ? (otherwise ?? undefined) : unquote(text)
}

function sqliteDsn(parts: Parts, query: URLSearchParams): SqliteDsn {
  const { user, host, v6, port, database = '' } = parts
  if (user !== undefined || (host ?? '') !== '' || v6 !== undefined || port !== undefined) {
    throw refused('a SQLite URL needs three slashes before a relative path, or four for an absolute path')
  }
  const path = query.get('uri') === 'true' ? database.replace(/^file:/, '') : database
  if (path === '' || path === ':memory:')
    throw refused('it refers to an in-memory SQLite database, which Plenum cannot read')
  return { kind: 'sqlite', path: resolve(path) }
}

export function labelOf(dsn: Dsn): string {
  if (dsn.kind === 'sqlite') return `SQLite file ${dsn.path}`
  const product = dsn.kind === 'postgres' ? 'PostgreSQL' : 'MySQL'
  const [first] = dsn.endpoints
  const where = dsn.endpoints.map(nameOf).join(', ')
  return first.kind === 'socket'
    ? `${product} at ${where}, database ${dsn.database}`
    : `${product} at ${where}/${dsn.database}`
}

/** Formats an endpoint for display: `db.example.com:5432`, `[::1]:5432`, `socket /run/postgresql`. */
export function nameOf({ kind, path, port }: Endpoint): string {
  if (kind === 'socket') return `socket ${path}`
  return path.includes(':') ? `[${path}]:${port}` : `${path}:${port}`
}

function invalidCharactersError(part: string): AirflowDatabaseError {
  return refused(
    `the ${part} contains invalid characters; check that special characters in the password are percent-encoded`,
  )
}

function refused(what: string): AirflowDatabaseError {
  return new AirflowDatabaseError('import-dsn', `cannot use the database URL: ${what}`, {
    hint: 'write "@" in a password as %40, "/" as %2F, ":" as %3A and "%" as %25',
  })
}

/** Returns the URL of a SQLite file, which is Airflow's default kind of database. */
export function sqliteUrl(path: string): Sensitive<string> {
  return sensitive(`sqlite:///${path}`)
}
