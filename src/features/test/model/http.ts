/**
 * Interprets an HTTP connection the way HttpHook does, and decides from the responses whether its credentials work.
 * Pure.
 */
import { isFalsy } from '../../../airflow/connection.ts'
import { isKeyAsLogin, isSecretHost } from '../../../airflow/detect/index.ts'
import type { JsonObject } from '../../../airflow/index.ts'
import { unquote } from '../../../airflow/python-url.ts'
import { type Json, type Sensitive, sensitive, visible } from '../../../base/sensitive/index.ts'
import { joinFieldPath, splitFieldPath } from '../../../hub/index.ts'
import { hasPortAfterPath } from './address.ts'
import { failed, passed, unverified, type Verdict } from './result.ts'
import {
  allowsPlainHttp,
  DECLARE_CALL,
  noSchemeVerdict,
  requireUsed,
  secretsOf,
  urlKeysOf,
  withheldOf,
  withheldVerdict,
} from './secrets.ts'
import { fieldOf, type Subject } from './subject.ts'
import { urlKeys } from './url-keys.ts'

export type Headers = Readonly<Record<string, string>>

export interface HttpRequest {
  readonly kind: 'request'
  readonly subject: Subject
  /** The dotted names of the fields that the request carries. */
  readonly sent: readonly string[]
  readonly url: Sensitive<URL>
  readonly headers: Headers
  /** The headers that may contain credentials: basic authentication, and any header from `extra` that could be one. */
  readonly credentials: Sensitive<Headers>
  /**
   * True if the connection has a password but its `login` field is empty. HttpHook then does not send the password,
   * although a DAG's own code may.
   */
  readonly hasUnsentPassword: boolean
  /** True if the path or query has a key. Many servers reject a wrong one only in the body of a 200 response. */
  readonly hasUrlKey: boolean
  /**
   * A boolean says whether to verify the server's certificate. A string is the path of the CA file to verify the
   * certificate with.
   */
  readonly verify: boolean | string
  /** The paths of a client certificate and its key. */
  readonly clientFiles: readonly string[]
  /** Whether to honour the environment variables that specify a CA file. */
  readonly trustsEnv: boolean
  /** `extra.timeout`: how long the hook waits to connect, and for each part of the response. */
  readonly idleMs: number | undefined
  readonly maxRedirects: number
}

export type HttpPlan =
  | HttpRequest
  | { readonly kind: 'invalid'; readonly verdict: Verdict }
  /** The request would expose a secret, so only the port is tested. */
  | { readonly kind: 'unsafe'; readonly verdict: Verdict }
  | { readonly kind: 'unsupported'; readonly reason: string }

/** The keys of `extra` that are not headers. */
const OPTIONS =
  /^(?:stream|cert|proxies|proxy|timeout|verify|verify_ssl|allow_redirects|max_redirects|trust_env|check_response|srv_lookup)$/
const MAX_REDIRECTS = 5
/** The headers that carry no credential. */
export const PLAIN_HEADER: RegExp = /^(?:accept(?:-\w+)?|content-type|user-agent|cache-control|host)$/i

const MAY_SIGN = unverified(
  'the password was not sent: the login looks like an API key, so the password may be its signing secret',
  `${DECLARE_CALL}\nif the server expects basic authentication, pass --http-path or set test.path`,
)

/** Builds the test request for a connection. Its path is appended to the base URL, like HttpOperator's `endpoint`. */
export function planRequest(subject: Subject): HttpPlan {
  const extra = subject.extra.reveal()
  if (!isFalsy(extra['proxies'] ?? extra['proxy']) || /^(?:true|t|1)$/i.test(fieldOf(subject, 'extra.srv_lookup')))
    return { kind: 'unsupported', reason: 'the built-in test does not support proxies or SRV records' }
  return planHookRequest(subject)
}

/** Builds the request that HttpHook sends, whichever way it reaches the server, but without signing secrets. */
export function planHookRequest(subject: Subject): HttpPlan {
  const extra = subject.extra.reveal()
  const fault = urlFault(subject) ?? optionFault(extra)
  if (fault !== undefined) return fault
  const url = urlOf(subject, subject.test.path ?? '')
  if (url === undefined) return invalid('the host, port and schema fields do not form a valid http or https URL')
  const login = fieldOf(subject, 'login')
  const withheld = withheldOf(subject).map((name) => splitFieldPath(name)[1])
  const given = Object.entries(extra).filter(
    ([name, value]) => !OPTIONS.test(name) && value !== null && !withheld.includes(name),
  )
  const headers = given.filter(isHeader)
  const hasSecret =
    secretsOf(subject).length > 0 ||
    url.username !== '' ||
    isSecretHost(fieldOf(subject, 'host')) ||
    login !== '' ||
    headers.some(([name]) => !PLAIN_HEADER.test(name))
  if (hasSecret && url.protocol === 'http:' && !allowsPlainHttp(subject))
    return { kind: 'unsafe', verdict: noSchemeVerdict(subject) }
  const isAsked = subject.test.path !== undefined || subject.test.send?.includes('password') === true
  if (!isAsked && fieldOf(subject, 'password') !== '' && isKeyAsLogin(subject.type, login))
    return { kind: 'unsafe', verdict: MAY_SIGN }
  const wrong = given.find((header) => !isHeader(header))
  if (wrong !== undefined)
    return invalid(`HttpHook sends extra as headers, and extra.${visible(wrong[0])} is not a valid one`, DECLARE_CALL)
  const inUrl = url.username + url.password === '' ? undefined : `${unquote(url.username)}:${unquote(url.password)}`
  const user = login === '' ? inUrl : `${login}:${fieldOf(subject, 'password') || 'None'}`
  if (user !== undefined && /[^\0-\u00FF]/.test(user))
    return invalid('HttpHook cannot send a login or password with characters outside Latin-1')
  // Basic authentication replaces an Authorization header.
  const sent = headers.flatMap(([name]) => (user !== undefined && /^authorization$/i.test(name) ? [] : fieldName(name)))
  if (user !== undefined) headers.push(['authorization', `Basic ${Buffer.from(user, 'latin1').toString('base64')}`])
  Object.assign(url, { username: '', password: '' })
  const only = (isPlain: boolean): Headers =>
    Object.fromEntries(
      headers.flatMap(([name, value]) => (PLAIN_HEADER.test(name) === isPlain ? [[name.toLowerCase(), value]] : [])),
    )
  const verify = verifyOf(extra)
  const { timeout } = extra
  const inUrls = urlKeysOf(subject)
  return {
    kind: 'request',
    subject,
    // Sending a URL as a header does not test its key.
    sent: [
      ...sent.filter((name) => !inUrls.has(name)),
      ...(user === undefined ? [] : [login === '' ? 'host' : 'password']),
    ],
    hasUrlKey: urlKeys(url.href, inUrls.has('host') && user === undefined).length > 0,
    url: sensitive(url),
    headers: only(true),
    credentials: sensitive(only(false)),
    hasUnsentPassword: login === '' && fieldOf(subject, 'password') !== '',
    verify: typeof verify === 'string' && verify !== '' ? verify : !isFalsy(verify),
    clientFiles: [extra['cert']].flat().filter((file) => typeof file === 'string'),
    trustsEnv: !isFalsy(extra['trust_env'] ?? true),
    idleMs: typeof timeout === 'number' ? Math.min(Math.ceil(timeout * 1000), 2 ** 31 - 1) : undefined,
    maxRedirects: maxRedirectsOf(extra),
  }
}

const fieldName = (header: string): string => joinFieldPath(['extra', header])

function verifyOf(extra: JsonObject): Json {
  return extra['verify' in extra ? 'verify' : 'verify_ssl'] ?? true
}

/**
 * Returns the redirect limit. If `max_redirects` is not a number, the hook fails on the first redirect, so the limit is
 * 0.
 */
function maxRedirectsOf(extra: JsonObject): number {
  const limit = extra['max_redirects'] ?? MAX_REDIRECTS
  return typeof limit !== 'number' || isFalsy(extra['allow_redirects'] ?? true) ? 0 : Math.min(limit, MAX_REDIRECTS)
}

/** Validates the options in `extra` that HttpHook passes to `requests` without converting them. */
function optionFault(extra: JsonObject): HttpPlan | undefined {
  const { timeout = null, cert = null } = extra
  if (timeout !== null && !(typeof timeout === 'number' && timeout > 0))
    return invalid(
      'HttpHook requires extra.timeout to be a positive number',
      'write extra as JSON or YAML with the number unquoted, because values in a URI query are always strings',
    )
  if (!isFalsy(cert) && [cert].flat().some((file) => typeof file !== 'string'))
    return invalid('extra.cert must be a path or a pair of paths')
  const verify = verifyOf(extra)
  if (!isFalsy(verify) && verify !== true && typeof verify !== 'string')
    return invalid('extra.verify must be true, false or a path')
  return undefined
}

function urlFault(subject: Subject): HttpPlan | undefined {
  if (hasPortAfterPath(subject))
    return invalid(
      'the host contains a path, so HttpHook would append the port to that path instead of connecting to the port',
      'put the port in the host, as in http://example.com:8080/path, and remove the `port` field',
    )
  if (!fieldOf(subject, 'host').includes('://') && !/^(?:https?)?$/i.test(fieldOf(subject, 'schema')))
    return invalid(
      'the `schema` field must be http or https, because HttpHook uses it as the URL scheme',
      'put the whole base URL in `host`, and remove `schema` and `port`. If the connection is defined as a URI, note that Airflow stores the path of the URI in `schema`',
    )
  return undefined
}

function isHeader(header: [string, Json]): header is [string, string] {
  const [name, value] = header
  return (
    /^[\w!#$%&'*+.^`|~-]+$/.test(name) && typeof value === 'string' && /^(?![\t ])[\t -~\u0080-\u00FF]*$/.test(value)
  )
}

function urlOf(subject: Subject, path: string): URL | undefined {
  const [host, port] = [fieldOf(subject, 'host'), fieldOf(subject, 'port')]
  const base = `${host.includes('://') ? '' : `${fieldOf(subject, 'schema') || 'http'}://`}${host}${port && `:${port}`}`
  const text = path === '' || base.endsWith('/') || path.startsWith('/') ? base + path : `${base}/${path}`
  return URL.canParse(base) && URL.canParse(text) && /^https?:\/\/[^/]/i.test(base) ? new URL(text) : undefined
}

function invalid(message: string, hint?: string): HttpPlan {
  return { kind: 'invalid', verdict: failed('settings', message, hint) }
}

export function hasCredentials({ credentials, clientFiles }: HttpRequest): boolean {
  return Object.keys(credentials.reveal()).length > 0 || clientFiles.length > 0
}

export const isSuccess = (status: number): boolean => status >= 200 && status < 300
export const isRedirect = (status: number): boolean => status >= 300 && status < 400
export const isDenied = (status: number): boolean => status === 401 || status === 403

const OTHER_PATH = 'choose an endpoint that requires a login, with --http-path <path> or test.path in plenum.yaml'

/**
 * Converts an HTTP status to a test result. If the request succeeds, the test repeats it without credentials.
 * `anonymous` is the status of that second request.
 */
export function verdictOfHttpStatus(request: HttpRequest, status: number, anonymous?: number): Verdict {
  const withheld = withheldOf(request.subject)
  if (withheld.length > 0 && status < 500) return withheldVerdict(withheld, `HTTP ${status}`)
  return requireUsed(request.subject, judgeStatus(request, status, anonymous), request.sent)
}

function judgeStatus(request: HttpRequest, status: number, anonymous: number | undefined): Verdict {
  if (status >= 500) return failed('request', `the server responded with HTTP ${status}`)
  if (request.hasUnsentPassword && (isDenied(status) || !hasCredentials(request)))
    return unverified(
      `HTTP ${status}; the password was not sent, because the connection's \`login\` field is empty`,
      `if the password is a token, put it in extra.Authorization so that HttpHook sends it as a header\n${DECLARE_CALL}`,
    )
  if (isDenied(status))
    return failed(
      'login',
      `the server ${hasCredentials(request) || request.hasUrlKey ? 'rejected the credentials' : 'requires credentials'} (HTTP ${status})`,
    )
  if (request.hasUrlKey)
    return unverified(`HTTP ${status}, which does not show whether the key in the URL works`, DECLARE_CALL)
  if (isRedirect(status))
    return unverified(
      `HTTP ${status}; the redirect was not followed: it points to another server, it loops, or \`extra\` disables redirects`,
      OTHER_PATH,
    )
  if (!isSuccess(status))
    return unverified(`cannot tell whether the credentials work: the server responded with HTTP ${status}`, OTHER_PATH)
  if (!hasCredentials(request)) return passed(`HTTP ${status}; the connection has no credentials to test`)
  return anonymous !== undefined && (isDenied(anonymous) || isRedirect(anonymous))
    ? passed(`logged in (HTTP ${status} with credentials, ${anonymous} without)`)
    : unverified(
        `HTTP ${status}, but the credentials are not verified: the server did not reject a request without credentials`,
        OTHER_PATH,
      )
}
