/**
 * Parses and formats connection URIs the way Airflow does (checked against 2.11.2 and 3.4.1).
 *
 * A URI cannot represent everything in a connection. It has no description, it does not distinguish `-` from `_` in the
 * type, and all plain query values are strings. Plenum therefore accepts URIs as input, but stores individual fields.
 *
 * Parsing matches what tasks see in Airflow 2 and in the Airflow 3 Task SDK. The Airflow 3 server (at least in 3.3.2 and 3.4.1)
 * differs in one way: it parses query values as JSON if it can (`?port=1`, `?flag=true`). Tasks and the server always
 * agree on a URI from `formatConnectionUri`.
 */
import { sensitive, type Sensitive } from '../base/sensitive/index.ts'
import { type Connection, isJsonObject, type JsonObject, normalizeConnType, parseJsonText } from './connection.ts'
import { AirflowFormatError } from './errors.ts'
import {
  parseQuery,
  partition,
  quote,
  type SplitUrl,
  splitAuthority,
  splitUrl,
  UrlSyntaxError,
  unquote,
} from './python-url.ts'
import { hasSpilledPassword } from './spilled-password.ts'

/** The query parameter that contains `extra` as JSON. If it is present, all other parameters are ignored. */
const EXTRA = '__extra__'

/** @throws {AirflowFormatError} 'airflow-uri' or 'airflow-extra'. */
export function parseConnectionUri(connId: string, uri: Sensitive<string>): Connection {
  try {
    return parse(connId, uri.reveal())
  } catch (error) {
    if (error instanceof UrlSyntaxError)
      throw new AirflowFormatError('airflow-uri', connId, `invalid URI: ${error.message}`)
    throw error
  }
}

/**
 * Like `parseConnectionUri`, but also rejects a URI if Airflow would parse part of its password into another field. Use
 * this whenever the parsed fields may be displayed or stored.
 * @throws {AirflowFormatError}
 */
export function parseUnambiguousUri(connId: string, uri: Sensitive<string>): Connection {
  const connection = parseConnectionUri(connId, uri)
  if (!hasSpilledPassword(uri.reveal())) return connection
  throw new AirflowFormatError(
    'airflow-uri',
    connId,
    'the URI contains an "@" after a "?", "/" or "#", so Airflow would read part of the password as the host, schema or extra',
    'percent-encode the password ("?" is %3F, "/" is %2F, "#" is %23), and write any "@" after the host as %40',
  )
}

function parse(connId: string, text: string): Connection {
  if (text === '') throw new UrlSyntaxError('it is empty')
  const marks = text.split('://').length - 1
  if (marks > 2) throw urlInQuery(connId, text) ?? new UrlSyntaxError('it contains "://" more than twice')
  const { scheme } = splitUrl(text)
  // Airflow removes every occurrence of `<scheme>://` from the URI. The host can have a scheme of its own: in
  // `spark://k8s://host`, the connection type is `spark` and the host is `k8s://host`.
  const below = text.replaceAll(`${scheme}://`, marks === 2 ? '' : '//')
  if (marks === 2 && /[@:]/.test(partition(below, '://')[0])) {
    throw urlInQuery(connId, text) ?? new UrlSyntaxError('it contains an "@" or ":" before the second "://"')
  }
  const url = splitUrl(below)
  const { username, password, port, hostname } = splitAuthority(url.netloc)
  const host = hostOf(url, hostname)
  return {
    connId,
    connType: normalizeConnType(scheme),
    host: marks === 2 && host !== '' && url.scheme !== '' ? `${url.scheme}://${host}` : host,
    login: username === undefined ? undefined : unquote(username),
    password: password === undefined ? undefined : sensitive(unquote(password)),
    schema: unquote(url.path.replace(/^./su, '')),
    port,
    extra: extraOf(connId, url.query),
  }
}

/**
 * Returns an error if the query contains an unencoded `://`. Airflow treats every `://` as a scheme separator, even in
 * `?endpoint_url=http://minio:9000`.
 */
function urlInQuery(connId: string, text: string): AirflowFormatError | undefined {
  const query = /\?(.*)/s.exec(text)?.[1] ?? ''
  const parameter = query.split('&').find((one) => one.includes('://'))
  if (parameter === undefined) return undefined
  const name = /^([\w.-]{1,64})=/.exec(parameter)?.[1]
  // Decide whether the error may show the parameter name. An `@` in the query suggests that the name is really part of
  // the password, like `ss` in `user:pa?ss=x@host`.
  const isSafe = name !== undefined && (!query.includes('@') || /url|uri|endpoint|proxy|__extra__/i.test(name))
  const what = isSafe ? `the query parameter ${name}` : 'the part after "?"'
  return new AirflowFormatError(
    'airflow-uri',
    connId,
    `invalid URI: ${what} contains an unencoded "://"`,
    `percent-encode ${isSafe ? `the value of ${name}` : 'it'}: "://" becomes %3A%2F%2F`,
  )
}

/** Returns the JSON string in a URI's `__extra__` parameter. If the parameter is repeated, the last value wins. */
export function uriExtraText(uri: string): string | undefined {
  const query = /\?([^#]*)/.exec(uri)?.[1]
  const text = query === undefined ? undefined : new URLSearchParams(query).getAll('__extra__').at(-1)
  return text === '' ? undefined : text
}

/**
 * Returns the decoded host. A host that contains `/` (a path or a nested URL) keeps its case, because Airflow takes it
 * from the raw URI.
 */
function hostOf({ netloc }: SplitUrl, hostname: string): string {
  const host = unquote(hostname)
  if (!host.includes('/')) return host
  return unquote(partition(netloc.slice(netloc.lastIndexOf('@') + 1), ':')[0])
}

function extraOf(connId: string, query: string): Sensitive<JsonObject> | undefined {
  if (query === '') return undefined
  const values = parseQuery(query)
  const json = values.get(EXTRA)
  if (json === undefined) return sensitive(Object.fromEntries(values))
  if (json === '') return undefined
  const value = parseJsonText(json)?.value
  if (isJsonObject(value)) return sensitive(value)
  throw new AirflowFormatError('airflow-extra', connId, `the ${EXTRA} parameter of the URI is not a JSON object`)
}

/**
 * Formats a connection as a URI. Every Airflow version parses the URI back into the same connection, except that the
 * description and empty fields are lost.
 *
 * @throws {AirflowFormatError} 'airflow-uri-inexpressible' if the type is not a valid URI scheme, or a field contains
 * an unpaired surrogate.
 */
export function formatConnectionUri(connection: Connection): Sensitive<string> {
  const { connId, connType, host = '', login, password, schema = '', port, extra } = connection
  const scheme = normalizeConnType(connType).replaceAll('_', '-')
  if (!/^[a-z][a-z0-9+.-]*$/.test(scheme)) {
    throw inexpressible(
      connId,
      `the type ${JSON.stringify(connType)} is not a valid URI scheme; use the JSON format instead`,
    )
  }
  const encode = (text: string): string => {
    if (text.isWellFormed()) return quote(text)
    throw inexpressible(connId, 'a field contains an unpaired Unicode surrogate; use the JSON format instead')
  }
  const secret = password === undefined ? '' : `:${encode(password.reveal())}`
  const user = `${encode(login ?? '')}${secret}`
  const authority = `${user === '' ? '' : `${user}@`}${keepCase(encode(host))}${port === undefined ? '' : `:${port}`}`
  const query = extra === undefined ? '' : formatExtra(extra.reveal())
  return sensitive(`${scheme}://${authority}/${encode(schema)}${query}`)
}

/**
 * Preserves the case of a host by percent-encoding its first upper-case letter. This works because Airflow lower-cases
 * only the text before the first `%`.
 */
export function keepCase(quoted: string): string {
  const [plain] = partition(quoted, '%')
  const upper = plain.search(/[A-Z]/)
  if (upper === -1) return quoted
  return `${plain.slice(0, upper)}%${quoted.charCodeAt(upper).toString(16)}${quoted.slice(upper + 1)}`
}

/**
 * Formats `extra` for the URI's query. Uses plain parameters (`?key=value`) if every Airflow version would read them
 * back unchanged. Otherwise, writes `extra` as JSON in the `__extra__` parameter. `__extra__` is needed for non-string
 * values, and for strings such as `1` or `true`, which some versions parse as JSON.
 */
function formatExtra(extra: JsonObject): string {
  const entries = Object.entries(extra)
  if (entries.length === 0) return ''
  const plain = entries.map(([key, value]) =>
    key !== EXTRA && key.isWellFormed() && isPlainText(value) ? `${quote(key)}=${quote(value)}` : undefined,
  )
  return plain.includes(undefined) ? `?${EXTRA}=${quote(JSON.stringify(extra))}` : `?${plain.join('&')}`
}

function isPlainText(value: unknown): value is string {
  if (typeof value !== 'string' || !value.isWellFormed()) return false
  return !/^\s*(?:NaN|-?Infinity)\s*$/.test(value) && parseJsonText(value) === undefined
}

function inexpressible(connId: string, message: string): AirflowFormatError {
  return new AirflowFormatError('airflow-uri-inexpressible', connId, `cannot be written as a URI: ${message}`)
}
