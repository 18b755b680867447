/**
 * Decides whether to send a request again, and how long to wait first. The rules are those of Vault's Go client, so
 * that `vault` and Plenum behave in the same way towards a server.
 *
 * One difference, on purpose: the Go client also sends a write again after its connection broke. Here a write is sent
 * again only when it cannot have arrived.
 */
import { TIMEOUT_MS } from './cluster.ts'

const SHORTEST_WAIT_MS = 1000
const MAX_WAIT_MS = 1500

/**
 * True for 429, for 412 (a standby that has not caught up), and for every 5xx except 501; so also when sealed (503).
 */
export function isRetryable(status: number): boolean {
  return status === 429 || status === 412 || (status >= 500 && status !== 501)
}

/** Statuses that say the server refused before it did anything, so that even a write may be sent again. */
export function isBeforeEffect(status: number, sealed: boolean): boolean {
  return status === 429 || status === 412 || (status === 503 && sealed)
}

/** Whether the mount is still being set up. The request was not done, and will soon work. */
export function isSettingUp(status: number, text: string): boolean {
  return status === 400 && /Waiting for the primary to upgrade|Upgrading from non-versioned/.test(text)
}

/**
 * Whether a standby answered that no node is active. This does not prove that a write was not done: the standby may
 * have passed it on to an active node that did it and then died.
 */
export function isLeaderless(status: number, text: string): boolean {
  return status >= 500 && text.includes('active cluster node not found')
}

/**
 * Milliseconds to wait before asking again about something that ends by itself, such as an election: at first 50-100
 * ms, later 0.5-1 s. `looks`: how often it was asked so far.
 */
export function lookAgainDelay(looks: number, random: number): number {
  return Math.min(1000, 100 * 2 ** looks) * (0.5 + random / 2)
}

/** Limits how long one request waits for something that ends by itself, such as an election. */
export class Patience {
  readonly #has: boolean
  readonly #random: () => number
  #looks = 0
  #waited = 0

  constructor(has: boolean, random: () => number) {
    this.#has = has
    this.#random = random
  }

  /** Milliseconds to wait before the next attempt; undefined once the request has waited long enough. */
  next(): number | undefined {
    if (!this.#has || this.#waited >= TIMEOUT_MS) return undefined
    const delay = lookAgainDelay(this.#looks, this.#random())
    this.#looks += 1
    this.#waited += delay
    return delay
  }
}

export interface RetryMoment {
  /** 0 before the first retry. */
  readonly retry: number
  readonly status: number | undefined
  readonly retryAfter: string | undefined
  /** Unix ms. */
  readonly now: number
  /** In [0, 1). */
  readonly random: number
}

/** Milliseconds to wait: `Retry-After` of a 429 or 503, else 1-1.5 s times the number of the retry. */
export function retryDelay(moment: RetryMoment): number {
  if (moment.status === 429 || moment.status === 503) {
    const told = parseRetryAfter(moment.retryAfter, moment.now)
    if (told !== undefined) return told
  }
  return (SHORTEST_WAIT_MS + moment.random * (MAX_WAIT_MS - SHORTEST_WAIT_MS)) * (moment.retry + 1)
}

/** `Retry-After` as seconds or as an HTTP date, in milliseconds; undefined when it is absent or makes no sense. */
export function parseRetryAfter(header: string | undefined, now: number): number | undefined {
  if (header === undefined) return undefined
  if (/^\d{1,9}$/.test(header)) return Number(header) * 1000
  const date = /^[A-Z][a-z]{2}, /.test(header) ? Date.parse(header) : Number.NaN
  return Number.isNaN(date) ? undefined : Math.max(0, date - now)
}
