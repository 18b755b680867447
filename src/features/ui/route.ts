/**
 * Routes a request that `plenum ui` receives, or gives the reason for rejecting it. Pure.
 *
 * An unknown `Host` header is rejected to prevent DNS rebinding. Other sites may link to the web UI, as an OIDC
 * provider does, but their requests are never forwarded to Vault. Error responses never echo the request.
 */
import type { IncomingMessage } from 'node:http'
import type { Relayed } from '../../vault/index.ts'

export type Route =
  | { readonly kind: 'home' | 'health' }
  | { readonly kind: 'file'; readonly name: string }
  | { readonly kind: 'challenge' | 'signed-out'; readonly text: string }
  | { readonly kind: 'sso-form'; readonly path: string }
  | ToVault
  | ToApi
  | Refusal

export interface ToApi {
  readonly kind: 'api'
  readonly environment: string
  readonly action: string
}

export interface ToVault extends Pick<Relayed, 'method' | 'path' | 'query' | 'headers'> {
  readonly kind: 'vault'
  /** The environment in the URL. Undefined means the environment that the server was started for. */
  readonly environment: string | undefined
}

interface Refusal {
  readonly kind: 'refused'
  readonly status: number
  readonly why: string
}

type Head = Pick<IncomingMessage, 'method' | 'url' | 'headers'>

const METHODS = ['GET', 'POST', 'PUT'] as const

/** The paths of Vault's API that need no token. None is sent, so a path that only looks like one of them gets nowhere. */
const SIGN_IN = /^(?:sys\/internal\/ui\/mounts|auth\/.+\/(?:login(?:\/[^/]+)?|oidc\/(?:auth_url|callback)))$/
/** The paths that concern only the token's own session, or its user's password. */
const OWN_SESSION =
  /^(?:auth\/token\/(?:lookup|renew|revoke)-self|sys\/wrapping\/unwrap|auth\/[\w.-]+\/users\/[\w.-]+\/password)$/

/**
 * The only headers that are forwarded to Vault. The browser's cookies, proxy credentials, forwarded addresses and
 * namespace must not reach Vault.
 */
const FORWARDED_HEADERS = ['x-vault-token', 'content-type']

export function routeOf({ method, url = '', headers }: Head, origins: readonly string[]): Route {
  // A probe sends the pod's address as the host. The response says nothing about the hub.
  if (url === '/healthz' && (method === 'GET' || method === 'HEAD')) return { kind: 'health' }
  const origin = origins.find((one) => new URL(one).host === headers.host?.toLowerCase())
  if (origin === undefined) return refused(403, `the web UI is only served at ${origins.join(' and ')}`)
  // With `form_post`, the identity provider's page posts here. The reply is a redirect that any site could link to.
  if (method === 'POST' && /^\/ui\/\w[\w.-]*\/oidc\/callback$/.test(url)) return { kind: 'sso-form', path: url }
  const site = headers['sec-fetch-site']
  // With `Referrer-Policy: no-referrer`, a browser may send `Origin: null` on same-origin requests.
  const from = headers.origin === 'null' && site === 'same-origin' ? origin : (headers.origin ?? origin)
  if (from !== origin) return FOREIGN
  const [whole = ''] = url.split('?', 1)
  if (!/^\/[!"$-~]*$/.test(url) || !staysInside(whole)) return refused(400, 'invalid path')

  const isForeign = site === 'cross-site' || site === 'same-site'
  const [, ofApi, action] = /^\/api\/([^/]+)\/([^/]+)$/.exec(whole) ?? []
  if (ofApi !== undefined && action !== undefined) {
    if (isForeign) return FOREIGN
    return method === 'POST' ? { kind: 'api', environment: ofApi, action } : WRONG_METHOD
  }
  const [, kind, text] = /^\/ui\/(challenge|signed-out)\/([\da-f-]{36,64})$/.exec(whole) ?? []
  if (method === 'POST' && text !== undefined)
    return isForeign ? FOREIGN : { kind: kind === 'challenge' ? kind : 'signed-out', text }
  const { environment, path } = /^(?:\/env\/(?<environment>[^/]+))?\/v1\/(?<path>.+)$/.exec(whole)?.groups ?? {}
  if (path === undefined) return method === 'GET' || method === 'HEAD' ? pageRoute(whole) : WRONG_METHOD
  if (isForeign) return FOREIGN
  const known = METHODS.find((one) => one === method)
  if (known === undefined) return WRONG_METHOD
  const hasToken = OWN_SESSION.test(path)
  if (!hasToken && !SIGN_IN.test(path)) return refused(404, "the web UI forwards only sign-ins to Vault's API")
  const passed = FORWARDED_HEADERS.filter((name) => hasToken || name !== 'x-vault-token').flatMap((name) =>
    typeof headers[name] === 'string' ? [[name, headers[name]]] : [],
  )
  const query = url.slice(whole.length)
  return { kind: 'vault', environment, method: known, path, query, headers: Object.fromEntries(passed) }
}

/**
 * Returns whether this path could be a login to Vault's `cert` auth method. Such a login would use the proxy's client
 * certificate instead of the user's credentials. The method can be mounted anywhere, so any path that ends in `/login`
 * is suspect. The exception is `auth/approle/login`.
 */
export function mayBeCertificateLogin(path: string): boolean {
  const plain = decodeURIComponent(path)
  return /\/login\/?$/i.test(plain) && plain !== 'auth/approle/login'
}

function pageRoute(path: string): Route {
  if (path === '/' || path === '/ui') return { kind: 'home' }
  return path.startsWith('/ui/')
    ? { kind: 'file', name: path.slice('/ui/'.length) }
    : refused(404, 'the web UI is at /ui/')
}

/** Checks for path traversal after URL-decoding the path, as an upstream server would decode it. */
function staysInside(path: string): boolean {
  try {
    return !/\/\/|[/\\]\.{1,2}(?:[/\\;]|$)|\p{Cc}/u.test(decodeURIComponent(path))
  } catch (error) {
    if (error instanceof URIError) return false
    throw error
  }
}

function refused(status: number, why: string): Refusal {
  return { kind: 'refused', status, why }
}

const FOREIGN = refused(403, 'cross-site requests are not allowed')
const WRONG_METHOD = refused(405, 'method not allowed')
