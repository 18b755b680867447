/**
 * Decides whether to retry a request and how long to wait first. The rules follow Vault's Go client, so that Plenum
 * behaves like the `vault` CLI.
 *
 * There is one deliberate difference. After a broken connection, the Go client always retries a write. Plenum retries
 * only when it is certain that the server never received the write.
 */
import { TIMEOUT_MS } from './cluster.ts'

const MIN_WAIT_MS = 1000
const MAX_WAIT_MS = 1500

/** Endpoints that use POST but change nothing. Vault reserves these prefixes, so no secret can have such a path. */
const LOOKUPS = [
  /^sys\/(?:capabilities-self|wrapping\/lookup)$/,
  /^identity\/lookup\/group$/,
  /^auth\/token\/lookup-accessor$/,
  /^auth\/.+\/role\/[^/]+\/secret-id(?:-accessor)?\/lookup$/,
]

/** Checks whether a request changes nothing, and is therefore always safe to retry. */
export function isReadOnly({ verb, path }: { readonly verb: string; readonly path: string }): boolean {
  return verb === 'GET' || (verb === 'POST' && LOOKUPS.some((lookup) => lookup.test(path)))
}

/**
 * Returns true for 429, 412 (a standby that has not caught up) and every 5xx except 501. This includes 503 from a
 * sealed Vault.
 */
export function isRetryable(status: number): boolean {
  return status === 429 || status === 412 || (status >= 500 && status !== 501)
}

/**
 * Checks whether the status shows that the server never processed the request. In that case, even a write is safe to
 * retry.
 */
export function isBeforeEffect(status: number, sealed: boolean): boolean {
  return status === 429 || status === 412 || (status === 503 && sealed)
}

/** Checks whether the mount is still being set up. If so, the request was not processed and can be retried shortly. */
export function isSettingUp(status: number, text: string): boolean {
  return status === 400 && /Waiting for the primary to upgrade|Upgrading from non-versioned/.test(text)
}

/**
 * Checks whether a standby reported that no node is active. A write can succeed despite this error: the standby
 * forwards the write, and the active node applies it but crashes before responding.
 */
export function isLeaderless(status: number, text: string): boolean {
  return status >= 500 && text.includes('active cluster node not found')
}

/**
 * Returns the delay in ms before polling a temporary condition again, such as an election. The delay grows from 50-100
 * ms to 0.5-1 s. `polls` is the number of polls so far.
 */
export function pollBackoffDelay(polls: number, random: number): number {
  return Math.min(1000, 100 * 2 ** polls) * (0.5 + random / 2)
}

/** Limits how long one request waits for a temporary condition, such as an election. */
export class WaitBudget {
  readonly #isEnabled: boolean
  readonly #random: () => number
  #polls = 0
  #waited = 0

  constructor(isEnabled: boolean, random: () => number) {
    this.#isEnabled = isEnabled
    this.#random = random
  }

  /** Returns the delay in ms before the next attempt, or undefined once the time limit is reached. */
  next(): number | undefined {
    if (!this.#isEnabled || this.#waited >= TIMEOUT_MS) return undefined
    const delay = pollBackoffDelay(this.#polls, this.#random())
    this.#polls += 1
    this.#waited += delay
    return delay
  }
}

export interface RetryContext {
  /** The number of retries so far. */
  readonly retry: number
  readonly status: number | undefined
  readonly retryAfter: string | undefined
  /** The current time in Unix ms. */
  readonly now: number
  /** A random number in [0, 1), used for jitter. */
  readonly random: number
}

/**
 * Returns the delay in ms before a retry. Uses the `Retry-After` header of a 429 or 503, if present. Otherwise, the nth
 * retry waits n times 1-1.5 s.
 */
export function retryDelay(moment: RetryContext): number {
  if (moment.status === 429 || moment.status === 503) {
    const requested = parseRetryAfter(moment.retryAfter, moment.now)
    if (requested !== undefined) return requested
  }
  return (MIN_WAIT_MS + moment.random * (MAX_WAIT_MS - MIN_WAIT_MS)) * (moment.retry + 1)
}

/**
 * Converts a `Retry-After` header (seconds or an HTTP date) to a delay in ms. Returns undefined if it is missing or
 * invalid.
 */
export function parseRetryAfter(header: string | undefined, now: number): number | undefined {
  if (header === undefined) return undefined
  if (/^\d{1,9}$/.test(header)) return Number(header) * 1000
  const date = /^[A-Z][a-z]{2}, /.test(header) ? Date.parse(header) : Number.NaN
  return Number.isNaN(date) ? undefined : Math.max(0, date - now)
}
