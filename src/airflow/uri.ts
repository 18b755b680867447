/**
 * Reads and writes connections as URIs, as Airflow does (checked against 2.11.2 and 3.3.2).
 *
 * A URI says less than a connection: it has no description, does not distinguish `-` from `_` in the type, and every
 * value of a plain query is text. So Plenum stores fields, and reads URIs because people have them.
 *
 * Reading follows Airflow 2 and the Task SDK of Airflow 3, which tasks use. The server side of Airflow 3 (the metadata
 * model, at least in 3.3.2) differs in one point: it parses query values that are JSON (`?port=1`, `?flag=true`).
 * `formatConnectionUri` writes nothing that the two would read differently.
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

/** The query parameter that holds `extra` as JSON; with it every other parameter is ignored. */
const EXTRA = '__extra__'

/** @throws {AirflowFormatError} 'airflow-uri' or 'airflow-extra'. */
export function parseConnectionUri(connId: string, uri: Sensitive<string>): Connection {
  try {
    return parse(connId, uri.reveal())
  } catch (error) {
    if (error instanceof UrlSyntaxError)
      throw new AirflowFormatError('airflow-uri', connId, `the URI cannot be read: ${error.message}`)
    throw error
  }
}

/**
 * Like `parseConnectionUri`, but also refuses a URI that Airflow accepts with a part of its password in another field.
 * For every URI whose fields may be shown or stored.
 * @throws {AirflowFormatError}
 */
export function parseUnambiguousUri(connId: string, uri: Sensitive<string>): Connection {
  const connection = parseConnectionUri(connId, uri)
  if (!hasSpilledPassword(uri.reveal())) return connection
  throw new AirflowFormatError(
    'airflow-uri',
    connId,
    'the URI has an "@" after a "?", "/" or "#", so Airflow would read a part of the password as the host, schema or extra',
    'percent-encode the password ("?" is %3F, "/" is %2F, "#" is %23), and write any "@" after the host as %40',
  )
}

function parse(connId: string, text: string): Connection {
  if (text === '') throw new UrlSyntaxError('it is empty')
  const marks = text.split('://').length - 1
  if (marks > 2) throw urlInQuery(connId, text) ?? new UrlSyntaxError('it has "://" more than twice')
  const { scheme } = splitUrl(text)
  // Airflow removes the scheme everywhere in the text. If the host has a protocol too, the rest begins with that
  // protocol.
  const below = text.replaceAll(`${scheme}://`, marks === 2 ? '' : '//')
  if (marks === 2 && /[@:]/.test(partition(below, '://')[0])) {
    throw urlInQuery(connId, text) ?? new UrlSyntaxError('it has an "@" or ":" before its second "://"')
  }
  const url = splitUrl(below)
  const { username, password, port, hostname } = splitAuthority(url.netloc)
  const host = hostOf(url, hostname)
  return {
    connId,
    connType: normalizeConnType(scheme),
    host: marks === 2 && host !== '' && url.scheme !== '' ? `${url.scheme}://${host}` : host,
    login: username === undefined ? undefined : unquote(username),
    // An empty password counts as none, as in Airflow's model. Its Task SDK keeps the empty text.
    password: password === undefined || password === '' ? undefined : sensitive(unquote(password)),
    schema: unquote(url.path.replace(/^./su, '')),
    port,
    extra: extraOf(connId, url.query),
  }
}

/** Airflow takes every `://` for a scheme, also that of `?endpoint_url=http://minio:9000`. */
function urlInQuery(connId: string, text: string): AirflowFormatError | undefined {
  const query = /\?(.*)/s.exec(text)?.[1] ?? ''
  const parameter = query.split('&').find((one) => one.includes('://'))
  if (parameter === undefined) return undefined
  const name = /^([\w.-]{1,64})=/.exec(parameter)?.[1]
  // Before an `@`, the `?` may belong to a password, and the name with it.
  const isSafe = name !== undefined && (!query.includes('@') || /url|uri|endpoint|proxy|__extra__/i.test(name))
  const what = isSafe ? `the query parameter ${name}` : 'the text after its "?"'
  return new AirflowFormatError(
    'airflow-uri',
    connId,
    `the URI cannot be read: ${what} contains an unencoded "://"`,
    `percent-encode ${isSafe ? `the value of ${name}` : 'it'}: "://" becomes %3A%2F%2F`,
  )
}

/** Returns the JSON text in the parameter `__extra__` of a URI; the last one if there are several. */
export function uriExtraText(uri: string): string | undefined {
  const query = /\?([^#]*)/.exec(uri)?.[1]
  const text = query === undefined ? undefined : new URLSearchParams(query).getAll('__extra__').at(-1)
  return text === '' ? undefined : text
}

/** A host with a `/` in it (a path, an inner URL) keeps its case, because Airflow takes it from the text as written. */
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
  throw new AirflowFormatError('airflow-extra', connId, `the URI's ${EXTRA} does not hold a JSON object`)
}

/**
 * Returns a URI that every Airflow reads back as this connection, except for its description and for empty fields.
 *
 * @throws {AirflowFormatError} 'airflow-uri-inexpressible' for a type that is no URI scheme, and for half a surrogate
 * pair.
 */
export function formatConnectionUri(connection: Connection): Sensitive<string> {
  const { connId, connType, host = '', login, password, schema = '', port, extra } = connection
  const scheme = normalizeConnType(connType).replaceAll('_', '-')
  if (!/^[a-z][a-z0-9+.-]*$/.test(scheme)) {
    throw inexpressible(connId, `its type ${JSON.stringify(connType)} is no URI scheme; use the JSON form`)
  }
  const encode = (text: string): string => {
    if (text.isWellFormed()) return quote(text)
    throw inexpressible(connId, 'a field holds half a surrogate pair; use the JSON form')
  }
  const secret = password === undefined ? '' : `:${encode(password.reveal())}`
  const user = `${encode(login ?? '')}${secret}`
  const authority = `${user === '' ? '' : `${user}@`}${keepCase(encode(host))}${port === undefined ? '' : `:${port}`}`
  const query = extra === undefined ? '' : formatExtra(extra.reveal())
  return sensitive(`${scheme}://${authority}/${encode(schema)}${query}`)
}

/** Percent-encodes the first upper-case letter of a host, because Airflow lower-cases a host up to its first `%`. */
function keepCase(quoted: string): string {
  const [plain] = partition(quoted, '%')
  const upper = plain.search(/[A-Z]/)
  if (upper === -1) return quoted
  return `${plain.slice(0, upper)}%${quoted.charCodeAt(upper).toString(16)}${quoted.slice(upper + 1)}`
}

/**
 * Writes `extra` as a plain query if every value is text that no Airflow reads as anything else. Otherwise writes it as
 * JSON in one parameter.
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
  return new AirflowFormatError('airflow-uri-inexpressible', connId, `it cannot be written as a URI: ${message}`)
}
