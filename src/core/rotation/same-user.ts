/** Finds the database credentials in an entry's fields and compares them with the credentials being rotated. Pure. */
import type { Sensitive } from '../../base/sensitive/index.ts'

/** An entry's fields, keyed by their dotted names. */
type Texts = ReadonlyMap<string, Sensitive<string>>

export interface Login {
  readonly user: string
  readonly host: string
  /** Undefined if the entry has no port and its type has no default port. */
  readonly port: number | undefined
  readonly password: string | undefined
  readonly engine?: 'postgres' | 'mysql' | undefined
}

const URLS =
  /(?<scheme>[a-z][\w+:-]{0,40}):\/\/(?:(?<user>[^:/?@\s]*)(?::(?<password>[^@\s]*))?@)?(?<hosts>[^/?\s"']*)[^?\s"']*(?:\?(?<query>[^\s"']*))?/gi
const SETTINGS = /\b(host|server|port|user|uid|password|pwd)=([^\s;&"]+)/gi
const USER = /^(?:login|user|username|uid)$/
const HOST = /^(?:host|hostname|server)$/

/** Returns the logins whose passwords a rule changes: the entry's current one, and the rule's `users`. */
export function rotatedLogins(engine: 'postgres' | 'mysql', users: readonly string[], fields: Texts): Login[] {
  const text = (name: string): string => fields.get(name)?.reveal() ?? ''
  const server = { host: text('host'), port: Number(text('port')) || defaultDatabasePort(engine), engine }
  return [...new Set([text('login'), ...users])].map((user) => ({
    ...server,
    user,
    password: user === text('login') ? text('password') : undefined,
  }))
}

/** Finds the database credentials in an entry's fields, including those in URLs and `key=value` connection strings. */
export function loginsIn(fields: Texts): Login[] {
  const texts = [...fields].map(([name, value]) => [name, value.reveal()] as const)
  // Group fields by prefix, so that `db_user` is paired with `db_host`, and `extra.user` with `extra.host`.
  const prefixOf = (name: string): string => name.replace(/[^._]*$/, '')
  return [
    ...[...new Set([...fields.keys()].map(prefixOf))].flatMap((prefix) =>
      fromSettings(
        texts.filter(([name]) => prefixOf(name) === prefix).map(([name, text]) => [name.slice(prefix.length), text]),
        fields.get('conn_type')?.reveal() ?? '',
      ),
    ),
    ...texts.flatMap(([, text]) => [
      ...fromUrls(text),
      ...fromSettings(
        [...text.matchAll(SETTINGS)].map(([, name = '', value = '']) => [name, value]),
        '',
      ),
    ]),
  ]
}

/**
 * Compares two logins with the same user name.
 * - `same`: they use the same server, or they use the same password on different ports of one host (as with a pooler).
 *   This is certain enough to block a rotation.
 * - `maybe`: they use the same password on different hosts, which may be aliases for one server.
 */
export function compareLogins(own: Login, other: Login): 'same' | 'maybe' | undefined {
  const engines = new Set([own.engine, other.engine].filter((one) => one !== undefined))
  if (own.user !== other.user || engines.size > 1) return undefined
  const hasSamePassword = own.password !== undefined && own.password === other.password
  if (plainHost(own.host) !== plainHost(other.host)) return hasSamePassword ? 'maybe' : undefined
  return hasSamePassword || other.port === own.port ? 'same' : undefined
}

function fromSettings(pairs: readonly (readonly [string, string])[], type: string): Login[] {
  const find = (pattern: RegExp) => pairs.find(([name]) => pattern.test(name.toLowerCase()))?.[1]
  const [user, host] = [find(USER), find(HOST)]
  if (user === undefined || host === undefined) return []
  return [
    {
      user,
      host,
      port: Number(find(/^port$/)) || defaultDatabasePort(type),
      password: find(/^(?:password|pwd)$/),
      engine: engineOf(type),
    },
  ]
}

function fromUrls(text: string): Login[] {
  return [...text.matchAll(URLS)].flatMap(({ groups: parts = {} }) => {
    const { scheme = '', hosts = '', query } = parts
    const given = new URLSearchParams(query)
    const [user, password] = ['user', 'password'].map((name) => decoded(parts[name]) ?? given.get(name) ?? undefined)
    if (user === undefined) return []
    return hosts.split(',').map((one) => {
      const [, host = one, port] = /^(.*):(\d+)$/.exec(one) ?? []
      return { user, password, host, port: Number(port) || defaultDatabasePort(scheme), engine: engineOf(scheme) }
    })
  })
}

function defaultDatabasePort(type: string): number | undefined {
  const engine = engineOf(type)
  return engine && { postgres: 5432, mysql: 3306 }[engine]
}

function engineOf(type: string): Login['engine'] {
  return /postgres/i.test(type) ? 'postgres' : /mysql|mariadb/i.test(type) ? 'mysql' : undefined
}

function decoded(text: string | undefined): string | undefined {
  return text?.replaceAll(/(?:%[\da-f]{2})+/gi, (run) => Buffer.from(run.replaceAll('%', ''), 'hex').toString())
}

function plainHost(host: string): string {
  const name = host.toLowerCase().replaceAll(/^\[|\]$|\.$/g, '')
  return ['127.0.0.1', '::1'].includes(name) ? 'localhost' : name
}
