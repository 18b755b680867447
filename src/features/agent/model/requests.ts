/**
 * Answers a client's request in Vault's words.
 *
 * Invariant: only the path and version of a read below `<mount>/data/` reach Vault. The agent itself answers what clients
 * ask about their token and the mount, so that its token never leaves it.
 */
import { exactJsonText, type Json, parseExactJson } from '../../../base/sensitive/index.ts'
import { encodePath, type JsonRecord, VaultUsageError } from '../../../vault/index.ts'
import type { AgentFile } from '../../../core/credentials/agent-file.ts'
import type { CacheResult, Keeper } from './cache.ts'

export interface Asked {
  readonly method?: string | undefined
  readonly url?: string | undefined
  readonly headers: Readonly<Record<string, string | string[] | undefined>>
}

export interface Reply {
  readonly status: number
  readonly text: string
  readonly ageSeconds?: number
}

export interface Serving extends Pick<AgentFile, 'role' | 'mount' | 'namespace'> {
  readonly keeper: Keeper
  readonly isSocket: boolean
}

const LOOPBACK = /^(?:127\.0\.0\.1|localhost)(?::\d+)?$/i
const MAX_URL_LENGTH = 2000

export async function answer({ method, url = '', headers }: Asked, serving: Serving): Promise<Reply> {
  const { keeper, mount, role, namespace, isSocket } = serving
  // A page whose name was pointed at 127.0.0.1 still sends that name.
  if ((!isSocket && !LOOPBACK.test(String(headers['host']))) || 'origin' in headers || 'sec-fetch-site' in headers)
    return refusal(403, 'answers no browser, and only as 127.0.0.1 or localhost')
  if (method !== 'GET') return refusal(405, 'only reads, and needs no login')
  const path = pathOf(url)
  if (path === undefined) return refusal(400, 'cannot use this path')
  if (path === 'sys/health')
    return reply(200, { initialized: true, sealed: false, standby: false, agent: { role, ...keeper.state } })
  // A program that was talked into fetching a URL sends neither.
  if (!('x-vault-token' in headers || 'x-vault-request' in headers))
    return refusal(412, 'needs the header X-Vault-Request: true, or any X-Vault-Token')
  if (headers['x-vault-wrap-ttl']) return refusal(400, 'wraps no answers')
  const wanted = headers['x-vault-namespace']
  if (wanted && bare(String(wanted)) !== bare(namespace ?? '')) return refusal(403, 'serves another namespace')
  if (path === 'auth/token/lookup-self') return reply(200, { data: { display_name: role, ttl: 0, renewable: false } })
  if (`${path}/`.startsWith(`sys/internal/ui/mounts/${encodePath(mount)}/`))
    return reply(200, { data: { path: `${mount}/`, type: 'kv', options: { version: '2' } } })
  if (!path.startsWith(`${encodePath(mount)}/data/`)) return refusal(403, `only reads below ${mount}/data/`)
  const query = /^[^?]*(?:\?(?:version=(\d{1,9}))?)?$/.exec(url)
  if (query === null) return refusal(400, 'takes no parameter but version')
  const version = Number(query[1] ?? 0)
  return replyOf(await keeper.read(version === 0 ? path : `${path}?version=${version}`))
}

function replyOf(found: CacheResult): Reply {
  if (found === 'shut-out') return refusal(403, 'cannot log in: permission denied')
  // Never 404, which would say that the secret does not exist.
  if (found === 'away') return refusal(503, 'cannot reach Vault, and has no answer for this that is young enough')
  const { status, text } = found.said
  const ageSeconds = Math.floor(found.ageMs / 1000)
  if (!found.isStale || status !== 200) return { status, text: text.reveal(), ageSeconds }
  const warnings = [`plenum agent cannot reach Vault: this answer is ${ageSeconds} s old`]
  return { ...reply(status, { ...(parseExactJson(text.reveal()) as JsonRecord), warnings }), ageSeconds }
}

/** The path below `/v1/` in one spelling. Undefined if it could lead elsewhere. */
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
  return { status, text: exactJsonText(body) }
}

function refusal(status: number, text: string): Reply {
  return reply(status, { errors: [`plenum agent ${text}`] })
}
