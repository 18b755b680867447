/**
 * Handles `POST /api/<env>/<route>`, with limits on size, time and concurrency.
 *
 * Invariant: nothing else happens before Vault has accepted the request's token. An operation runs with that token
 * alone, never prompts, and starts no program except `docker` to list containers.
 */
import { createHash } from 'node:crypto'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import { LRUCache } from 'lru-cache'
import { ACTIONS } from './actions.ts'
import { type Admitted, SignedOut, Visits, visitorKey } from './visit.ts'
import { Busy, Turns } from './turns.ts'
import type { Observer } from '../../core/runtime/observer.ts'
import { type Reply, refusal } from './reply.ts'
import type { ToApi } from './route.ts'
import type { Vaults } from './environment-vault.ts'
import { type Warning, refusalOf } from './routes/action.ts'
import { parseRecord } from '../../base/json/index.ts'
import { readBody } from './proxy.ts'
import { sensitive } from '../../base/sensitive/index.ts'
import { withSelection } from '../../base/system/selection.ts'

export type Api = (route: ToApi, response: ServerResponse) => Promise<Reply>

export interface ApiOptions {
  /** False if the web UI is served to other users. */
  readonly isLocal: boolean
  readonly origin: string
  readonly timeoutMs: number
}

/** Above the 1 MiB that Vault's Raft storage allows for an entry, to leave room for JSON escaping. */
const MAX_BODY_BYTES = 4 * 1024 * 1024

export function apiOf(vaults: Vaults, { isLocal, origin, timeoutMs }: ApiOptions): Api {
  const turns = new Turns()
  const visits = new Visits(vaults)
  // A browser that lost the reply to a confirmed write sends the same request again, and gets that reply.
  const confirmed = new LRUCache<string, Promise<Reply>>({ max: 1000, ttl: 300_000, ttlAutopurge: true })

  return async ({ environment, action: name }, response) => {
    const request = response.req
    const [vault, action] = [vaults.get(environment), ACTIONS.get(name)]
    if (vault === undefined || action === undefined) return refusal(404, 'unknown environment or route')
    const token = request.headers['x-vault-token']
    if (typeof token !== 'string' || !/^[!-~]+$/.test(token)) return refusal(401, 'sign in first')
    const isOwnMachine = isLocal && !isForwarded(request)
    if (action.isLocalOnly && !isOwnMachine) return refusal(404, 'only a local plenum ui can do this')
    const left = new AbortController()
    response.once('close', () => left.abort())
    const limit = AbortSignal.any([left.signal, AbortSignal.timeout(timeoutMs)])
    const key = visitorKey(environment, sensitive(token))

    const answer = async (admitted: Admitted): Promise<Reply> => {
      const body = await readBody(request, MAX_BODY_BYTES)
      if (!Buffer.isBuffer(body)) return body
      const asked = parseRecord(body.toString())
      const work = action.prepare(asked)
      if (work === undefined) return refusal(400, 'invalid request body for this route')
      const compresses = action.isList === true && /\bgzip\b/.test(request.headers['accept-encoding'] ?? '')
      const start = (signal: AbortSignal): Promise<Reply> =>
        turns.run(key, () =>
          replyOf(compresses, async (observer) => {
            signal.throwIfAborted()
            return work(await visits.open(admitted, { isLocal: isOwnMachine, origin, observer, signal }))
          }),
        )
      if (asked?.['confirm'] === undefined) return unlessAborted(start(limit), limit)
      const id = createHash('sha256').update(`${key} ${name} `).update(body).digest('hex')
      // A confirmed write runs to its end, even if the tab closes.
      const reply = confirmed.get(id) ?? start(new AbortController().signal)
      if (!confirmed.has(id)) confirmed.set(id, reply)
      return reply.catch((error: unknown) => {
        // After a full queue or an outage, the same request may succeed.
        confirmed.delete(id)
        throw error
      })
    }
    return withSelection({ environment }, () =>
      visits.admit(environment, sensitive(token), limit, answer).catch((error: unknown) => {
        if (!limit.aborted) return replyTo(error, action.ifUnavailable?.(vault.hub))
        return refusal(504, `the request did not finish within ${timeoutMs / 1000} s`)
      }),
    )
  }
}

/** The size of a compressed reply can betray its content, so `compresses` is only for replies without values. */
async function replyOf(compresses: boolean, work: (observer: Observer) => Promise<unknown>): Promise<Reply> {
  const warnings: Warning[] = []
  const result = await work({
    tell: (event) => void (event.kind === 'warning' && warnings.push({ text: event.text, hint: event.hint })),
  })
  const body = JSON.stringify({ result, warnings })
  if (!compresses) return { status: 200, body }
  return { status: 200, body: await promisify(gzip)(body), headers: { 'content-encoding': 'gzip' } }
}

/** A reverse proxy can expose `plenum ui` to other users even if it was started without `--url`. */
export function isForwarded({ headers }: IncomingMessage): boolean {
  return Object.keys(headers).some((name) => /^(?:forwarded|via|x-real-ip|x-forwarded-.+)$/.test(name))
}

/** A database driver may go on until its own timeout. The operation keeps its turn that long. */
function unlessAborted<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(new Error('aborted'))
    if (signal.aborted) abort()
    signal.addEventListener('abort', abort, { once: true })
    work.then(resolve, reject)
  })
}

function replyTo(error: unknown, ifUnavailable: string | undefined): Reply {
  if (error instanceof Busy) return refusal(429, 'too many requests are waiting; try again in a moment')
  if (error instanceof SignedOut) return refusal(401, 'Vault rejected your token')
  const { status, text, hint } = refusalOf(error)
  return refusal(status, text, ...[hint, status === 503 ? ifUnavailable : undefined].filter((one) => one !== undefined))
}
