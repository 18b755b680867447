/**
 * Handles a client's request, and responds in the format of Vault's API.
 *
 * Invariant: the agent forwards only reads under `<mount>/data/`, and sends Vault only the path and the version. Token
 * lookups and mount lookups are answered locally, so clients never see the agent's Vault token.
 */
import { createHash, timingSafeEqual } from 'node:crypto'
import { type Json, parseExactJson, type Sensitive } from '../../../base/sensitive/index.ts'
import { encodePath, type JsonRecord, VaultUsageError } from '../../../vault/index.ts'
import type { AgentFile } from '../../../core/credentials/agent-file.ts'
import type { CacheResult, ResponseCache } from './cache.ts'

export interface AgentRequest {
  readonly method?: string | undefined
  readonly url?: string | undefined
  readonly headers: Readonly<Record<string, string | string[] | undefined>>
}

export interface Reply {
  readonly status: number
  readonly text: string
  readonly ageSeconds?: number
}

export interface AgentContext extends Pick<AgentFile, 'role' | 'mount' | 'namespace'> {
  readonly keeper: ResponseCache
  readonly isSocket: boolean
  /** The token that clients must present. Undefined if the socket's mode or the pod's network keeps others out. */
  readonly token: Sensitive<string> | undefined
}

const LOOPBACK = /^(?:127\.0\.0\.1|localhost)(?::\d+)?$/i
const MAX_URL_LENGTH = 2000

export async function handleAgentRequest(
  { method, url = '', headers }: AgentRequest,
  serving: AgentContext,
): Promise<Reply> {
  const { keeper, mount, role, namespace, isSocket, token } = serving
  // Blocks DNS rebinding: a web page whose hostname resolves to 127.0.0.1 still sends that hostname in the Host header.
  if ((!isSocket && !LOOPBACK.test(String(headers['host']))) || 'origin' in headers || 'sec-fetch-site' in headers)
    return refusal(403, 'rejects requests from browsers, and requires 127.0.0.1 or localhost in the Host header')
  if (method !== 'GET') return refusal(405, 'is read-only and does not require a login')
  const path = pathOf(url)
  if (path === undefined) return refusal(400, 'received an invalid path')
  if (path === 'sys/health')
    return reply(200, { initialized: true, sealed: false, standby: false, agent: { role, ...keeper.state } })
  if (token !== undefined && !isSameToken(headers['x-vault-token'], token))
    return refusal(403, 'requires its token, from the file client_token, in the X-Vault-Token header')
  // Blocks SSRF: a program that was tricked into fetching a URL sends neither of these headers.
  if (!('x-vault-token' in headers || 'x-vault-request' in headers))
    return refusal(412, 'requires the header X-Vault-Request: true, or an X-Vault-Token header with any value')
  if (headers['x-vault-wrap-ttl']) return refusal(400, 'does not support response wrapping')
  const wanted = headers['x-vault-namespace']
  if (wanted && bare(String(wanted)) !== bare(namespace ?? '')) return refusal(403, 'serves a different namespace')
  if (path === 'auth/token/lookup-self') return reply(200, { data: { display_name: role, ttl: 0, renewable: false } })
  if (`${path}/`.startsWith(`sys/internal/ui/mounts/${encodePath(mount)}/`))
    return reply(200, { data: { path: `${mount}/`, type: 'kv', options: { version: '2' } } })
  if (!path.startsWith(`${encodePath(mount)}/data/`)) return refusal(403, `only allows reads under ${mount}/data/`)
  const query = /^[^?]*(?:\?(?:version=(\d{1,9}))?)?$/.exec(url)
  if (query === null) return refusal(400, 'accepts only the query parameter "version"')
  const version = Number(query[1] ?? 0)
  return replyOf(await keeper.read(version === 0 ? path : `${path}?version=${version}`))
}

/** Compares digests, so that the time reveals neither the token's length nor its content. */
function isSameToken(given: AgentRequest['headers'][string], token: Sensitive<string>): boolean {
  const digest = (text: string): Buffer => createHash('sha256').update(text).digest()
  return typeof given === 'string' && timingSafeEqual(digest(given), digest(token.reveal()))
}

function replyOf(found: CacheResult): Reply {
  if (found === 'shut-out') return refusal(403, 'cannot log in: permission denied')
  // Never respond with 404 during an outage, because clients would conclude that the secret does not exist.
  if (found === 'away')
    return refusal(503, 'cannot reach Vault and has no sufficiently recent cached response for this path')
  const { status, text } = found.response
  const ageSeconds = Math.floor(found.ageMs / 1000)
  if (!found.isStale || status !== 200) return { status, text: text.reveal(), ageSeconds }
  const warnings = [`plenum agent cannot reach Vault: this cached response is ${ageSeconds} s old`]
  return { ...reply(status, { ...(parseExactJson(text.reveal()) as JsonRecord), warnings }), ageSeconds }
}

/** Returns the normalized path under `/v1/`, or undefined if it is invalid or could resolve to another path. */
function pathOf(url: string): string | undefined {
  if (!url.startsWith('/v1/') || url.length > MAX_URL_LENGTH) return undefined
  try {
    const path = decodeURIComponent(url.slice('/v1/'.length).split('?')[0] ?? '')
    return /\p{Cc}/u.test(path) ? undefined : encodePath(path)
  } catch (error) {
    if (error instanceof URIError || error instanceof VaultUsageError) return undefined
    throw error
  }
}

function bare(namespace: string): string {
  return namespace.replaceAll(/^\/|\/$/g, '')
}

function reply(status: number, body: Json): Reply {
  return { status, text: JSON.stringify(body) }
}

function refusal(status: number, text: string): Reply {
  return reply(status, { errors: [`plenum agent ${text}`] })
}
