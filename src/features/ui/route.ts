/**
 * Decides what a request to `plenum ui` asks for, or why it is refused. Pure.
 *
 * A foreign `Host` is refused, because another site can point its own name at this machine. Other sites may link to the
 * page, as an OIDC provider does, but get nothing passed on to Vault. No refusal repeats what was sent.
 */
import type { IncomingMessage } from 'node:http'
import type { Relayed } from '../../vault/index.ts'

export type Route =
  | { readonly kind: 'home' }
  | { readonly kind: 'file'; readonly name: string }
  | { readonly kind: 'challenge' | 'signed-out'; readonly text: string }
  | ToVault
  | ToLocal
  | Refusal

export interface ToLocal {
  readonly kind: 'local'
  readonly environment: string
  readonly action: string
}

export interface ToVault extends Pick<Relayed, 'method' | 'path' | 'query' | 'headers'> {
  readonly kind: 'vault'
  /** Undefined for the chosen one. */
  readonly environment: string | undefined
}

interface Refusal {
  readonly kind: 'refused'
  readonly status: number
  readonly why: string
}

type Head = Pick<IncomingMessage, 'method' | 'url' | 'headers'>

const METHODS = ['GET', 'POST', 'PUT', 'PATCH', 'DELETE'] as const
/** Cookies, a proxy's credentials, forwarded addresses and the namespace are not the browser's to send to Vault. */
const PASSED_ON = ['x-vault-token', 'x-vault-wrap-ttl', 'x-vault-index', 'content-type']

export function routeOf({ method, url = '', headers }: Head, origins: readonly string[]): Route {
  const origin = origins.find((one) => new URL(one).host === headers.host?.toLowerCase())
  if (origin === undefined) return refused(403, `this page answers only at ${origins.join(' and ')}`)
  const site = headers['sec-fetch-site']
  // Under `Referrer-Policy: no-referrer` a browser may call the page's own origin `null`.
  const from = headers.origin === 'null' && site === 'same-origin' ? origin : (headers.origin ?? origin)
  if (from !== origin) return FOREIGN
  const [whole = ''] = url.split('?', 1)
  if (!/^\/[!"$-~]*$/.test(url) || !staysInside(whole)) return refused(400, 'this path is not valid')

  const isForeign = site === 'cross-site' || site === 'same-site'
  const [, local, action] = /^\/local\/([^/]+)\/([^/]+)$/.exec(whole) ?? []
  if (local !== undefined && action !== undefined) {
    if (isForeign) return FOREIGN
    return method === 'POST' ? { kind: 'local', environment: local, action } : WRONG_METHOD
  }
  const [, kind, text] = /^\/ui\/(challenge|signed-out)\/([\da-f-]{36,64})$/.exec(whole) ?? []
  if (method === 'POST' && text !== undefined)
    return isForeign ? FOREIGN : { kind: kind === 'challenge' ? kind : 'signed-out', text }
  const { environment, path } = /^(?:\/env\/(?<environment>[^/]+))?\/v1\/(?<path>.+)$/.exec(whole)?.groups ?? {}
  if (path === undefined) return method === 'GET' || method === 'HEAD' ? pageRoute(whole) : WRONG_METHOD
  if (isForeign) return FOREIGN
  const known = METHODS.find((one) => one === method)
  if (known === undefined) return WRONG_METHOD
  const passed = PASSED_ON.flatMap((name) => (typeof headers[name] === 'string' ? [[name, headers[name]]] : []))
  const query = url.slice(whole.length)
  return { kind: 'vault', environment, method: known, path, query, headers: Object.fromEntries(passed) }
}

/**
 * Whether Vault could answer this path with a token for the client certificate of the connection. The method `cert` may
 * be mounted anywhere and in any namespace, so every login without a user's name counts, except AppRole's.
 */
export function mayBeCertificateLogin(path: string, kvMount: string): boolean {
  const plain = decodeURIComponent(path)
  return /\/login\/?$/i.test(plain) && plain !== 'auth/approle/login' && !plain.startsWith(`${kvMount}/`)
}

function pageRoute(path: string): Route {
  if (path === '/' || path === '/ui') return { kind: 'home' }
  return path.startsWith('/ui/')
    ? { kind: 'file', name: path.slice('/ui/'.length) }
    : refused(404, 'the page is at /ui/')
}

/** Looks at the path as a server behind this one would, after decoding it. */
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

const FOREIGN = refused(403, 'requests of other sites are refused')
const WRONG_METHOD = refused(405, 'this method is not allowed here')
