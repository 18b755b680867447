/**
 * Decides whether a connection to Vault uses a proxy, and parses the proxy's URL. Pure. `tunnel.ts` connects.
 *
 * Invariant: no message repeats the URL, which may contain a password.
 */
import { type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { isLoopbackHost } from '../base/text/index.ts'
import { badSetting, parseUrl } from './address.ts'

export interface ProxyServer {
  readonly kind: 'http' | 'https' | 'socks5'
  /** The URL without credentials. */
  readonly address: string
  readonly host: string
  readonly port: number
  readonly login: Sensitive<{ readonly user: string; readonly password: string }> | undefined
}

/** The proxy failed or refused, so the request did not reach Vault. */
export class ProxyError extends Error {
  override readonly name = 'ProxyError'
  readonly retryable: boolean

  constructor({ address }: ProxyServer, what: string, retryable: boolean) {
    super(`the proxy at ${address} ${what}`)
    this.retryable = retryable
  }
}

const KINDS: Readonly<Record<string, ProxyServer['kind']>> = {
  'http:': 'http',
  'https:': 'https',
  'socks5:': 'socks5',
  'socks5h:': 'socks5',
}
const DEFAULT_PORTS = { http: 80, https: 443, socks5: 1080 }

/** VAULT_HTTP_PROXY is the older name. As in the Vault CLI, NO_PROXY applies to neither variable. */
export function proxyOf(env: NodeJS.ProcessEnv): Sensitive<string> | undefined {
  const url = env['VAULT_PROXY_ADDR'] || env['VAULT_HTTP_PROXY']
  return url ? sensitive(url) : undefined
}

/**
 * Returns whether an address has the form that the embedded server, the compose service and the agent use. A proxy
 * cannot reach these, so they are contacted directly unless plenum.yaml declares a remote Vault.
 */
export function mayBeOwnServer(address: string): boolean {
  const { protocol, hostname = '' } = parseUrl(address) ?? {}
  return protocol === 'http:' ? isLoopbackHost(hostname) : ['openbao', 'host.docker.internal'].includes(hostname)
}

/** Returns the client options for reaching a remote Vault from a process with these variables. */
export function proxySettings(
  address: string,
  env: NodeJS.ProcessEnv,
): { readonly proxy: Sensitive<string> | undefined; readonly unreachableHint: string | undefined } {
  const proxy = proxyOf(env)
  const hint = `check the proxy in ${env['VAULT_PROXY_ADDR'] ? 'VAULT_PROXY_ADDR' : 'VAULT_HTTP_PROXY'}, and that it can reach Vault`
  return { proxy, unreachableHint: proxy === undefined ? ignoredProxyHint(address, env) : hint }
}

/** Returns advice for a failed direct connection, if the Vault CLI might have used a general proxy variable. */
function ignoredProxyHint(address: string, env: NodeJS.ProcessEnv): string | undefined {
  const general = address.startsWith('https:') ? 'HTTPS_PROXY' : 'HTTP_PROXY'
  const name = [general, general.toLowerCase()].find((one) => env[one])
  if (name === undefined || isLoopbackHost(parseUrl(address)?.hostname ?? '')) return undefined
  return `Plenum does not use ${name} for Vault: if Vault is behind that proxy, set VAULT_PROXY_ADDR="$${name}"`
}

/** @throws {VaultUsageError} */
export function parseProxy(given: string | Sensitive<string>): ProxyServer {
  const url = parseUrl(typeof given === 'string' ? given : given.reveal())
  const kind = url && KINDS[url.protocol]
  // An unencoded `/`, `?` or `#` in a password would turn the credentials into the host, which messages show.
  if (!url?.hostname || kind === undefined || `${url.pathname}${url.search}${url.hash}`.includes('@')) throw invalid()
  const [user, password] = [decoded(url.username), decoded(url.password)]
  if (kind === 'socks5' && [user, password].some((part) => Buffer.byteLength(part) > 255)) throw invalid()
  return {
    kind,
    address: `${url.protocol}//${url.host}`,
    host: url.hostname.replaceAll(/[[\]]/g, ''),
    port: Number(url.port || DEFAULT_PORTS[kind]),
    login: user === '' && password === '' ? undefined : sensitive({ user, password }),
  }
}

export function proxyHeaders({ login }: ProxyServer): Record<string, string> {
  if (login === undefined) return {}
  const { user, password } = login.reveal()
  return { 'proxy-authorization': `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}` }
}

export function loginRefused(proxy: ProxyServer): ProxyError {
  return new ProxyError(proxy, `${proxy.login ? 'rejected the' : 'requires a'} user name and password`, false)
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    throw invalid()
  }
}

function invalid(): Error {
  return badSetting(
    'VAULT_PROXY_ADDR',
    'invalid proxy URL (VAULT_PROXY_ADDR or VAULT_HTTP_PROXY): expected http://, https:// or socks5:// and a host, with any user name and password percent-encoded',
  )
}
