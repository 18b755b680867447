/** Finds the host and port that a connection points to. Pure. */
import { isSecretHost } from '../../../airflow/detect/index.ts'
import { fieldOf, type Subject } from './subject.ts'

export interface Address {
  readonly host: string
  readonly port: number
}

/**
 * Default ports by connection type or URL scheme. Types whose port depends on their settings, such as smtp, are
 * omitted.
 */
const DEFAULT_PORTS: ReadonlyMap<string, number> = new Map(
  Object.entries({
    cassandra: 9042,
    databricks: 443,
    elasticsearch: 9200,
    ftp: 21,
    hiveserver2: 10_000,
    http: 80,
    https: 443,
    kafka: 9092,
    mongo: 27_017,
    mssql: 1433,
    mysql: 3306,
    neo4j: 7687,
    oracle: 1521,
    postgres: 5432,
    postgresql: 5432,
    redis: 6379,
    redshift: 5439,
    samba: 445,
    sftp: 22,
    ssh: 22,
    vertica: 5433,
  }),
)

/** Connection types whose `host` is a file path. */
const LOCAL_TYPES: ReadonlySet<string> = new Set(['fs', 'leveldb', 'sqlite'])

/** Matches a host name or URL, including JDBC URLs. In a list of servers, it matches the first one. */
const LOCATION =
  /^(?:(?:jdbc:)?([a-z][\w+.-]*):\/\/)?(?:[^/?#]*@)?(?:\[([\da-f:.]+)\]|([\w.-]+))(?::(\d+))?(?:[/?#;,]|$)/i

/** The fields that replace `host` for some types, in order of precedence. */
const LOCATION_FIELDS: ReadonlyMap<string, readonly string[]> = new Map([
  ['aws', ['extra.service_config.sts.endpoint_url', 'extra.service_config.s3.endpoint_url', 'extra.endpoint_url']],
  ['kafka', [String.raw`extra.bootstrap\.servers`]],
])

function locationOf(subject: Subject): string {
  const names = [...(LOCATION_FIELDS.get(subject.type) ?? []), 'host']
  return names.map((name) => fieldOf(subject, name)).find((text) => text !== '') ?? ''
}

export function addressOf(subject: Subject): Address | 'no-host' | 'no-port' {
  const { type } = subject
  const text = locationOf(subject)
  const [, scheme, ipv6, name, inText] =
    LOCATION.exec(/^[\da-f]*:[\da-f]*:[\da-f:.]*$/i.test(text) ? `[${text}]` : text) ?? []
  const host = ipv6 ?? name
  if (host === undefined || LOCAL_TYPES.has(type)) return 'no-host'
  const protocol = scheme ?? /^https?$/i.exec(fieldOf(subject, 'schema'))?.[0] ?? type
  const given = hasPortAfterPath(subject) ? '' : fieldOf(subject, 'port')
  const port = Number(inText ?? (given || DEFAULT_PORTS.get(protocol.toLowerCase())))
  return Number.isInteger(port) && port > 0 && port < 2 ** 16 ? { host, port } : 'no-port'
}

/**
 * Returns whether an HTTP connection sets `port` although its `host` contains a path. HttpHook appends the port to the
 * whole host string, which gives a URL like `example.com/api:8080`.
 */
export function hasPortAfterPath(subject: Subject): boolean {
  const host = fieldOf(subject, 'host').replace(/^\w+:\/\//, '')
  return subject.type === 'http' && fieldOf(subject, 'port') !== '' && /[/?#]/.test(host)
}

/**
 * Returns `host:port` for display, or null if the result might reveal a secret. For example, in
 * `https://user:12/34@example.com`, the "/" in the password makes `user:12` look like a host and port.
 */
export function shownAddress(subject: Subject): string | null {
  const address = addressOf(subject)
  const text = locationOf(subject)
  if (typeof address === 'string' || text.includes('@') || isSecretHost(text)) return null
  return `${address.host.includes(':') ? `[${address.host}]` : address.host}:${address.port}`
}
