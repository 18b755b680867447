/**
 * A rate limiter with one token bucket per client.
 *
 * The buckets are its only state, and the time is passed in. If the clock goes backwards, no tokens are added.
 */
import { LRUCache } from 'lru-cache'

export interface Limit {
  /**
   * The number of requests allowed per interval. A client may send them all at once. If the rate is below 1, a client
   * can still send a single request, but must wait longer for the next.
   */
  readonly rate: number
  readonly intervalSeconds: number
  /** How long a client is blocked after exceeding the limit. With 0, the client only waits for the bucket to refill. */
  readonly blockIntervalSeconds: number
}

interface Bucket {
  tokens: number
  /** Unix milliseconds. */
  filledAt: number
  blockedUntil: number
}

export interface LimiterResult {
  readonly allowed: boolean
  /** The number of requests that the client can still make right now. */
  readonly remaining: number
  /**
   * For a rejected request, the time until the client may try again. For an allowed request, the time until the
   * client's token bucket is full. Rounded up to whole seconds.
   */
  readonly waitSeconds: number
}

/**
 * The maximum number of clients tracked per limit. Beyond that, the least recently seen client's bucket is discarded.
 */
const MAX_CLIENTS = 100_000

export class Limiter {
  readonly #limit: Limit
  readonly #clients = new LRUCache<string, Bucket>({ max: MAX_CLIENTS })

  constructor(limit: Limit) {
    this.#limit = limit
  }

  /** The burst size. */
  get capacity(): number {
    return Math.max(1, this.#limit.rate)
  }

  /** Counts one request. `now` is in Unix milliseconds. */
  take(client: string, now: number): LimiterResult {
    const bucket = this.#refilled(client, now)
    if (now < bucket.blockedUntil) return refused((bucket.blockedUntil - now) / 1000)
    if (bucket.tokens >= 1) {
      bucket.tokens -= 1
      return {
        allowed: true,
        remaining: Math.floor(bucket.tokens),
        waitSeconds: this.#secondsFor(this.capacity - bucket.tokens),
      }
    }
    const { blockIntervalSeconds } = this.#limit
    if (blockIntervalSeconds > 0) bucket.blockedUntil = now + blockIntervalSeconds * 1000
    return refused(Math.max(this.#secondsFor(1 - bucket.tokens), blockIntervalSeconds))
  }

  #refilled(client: string, now: number): Bucket {
    const bucket = this.#clients.get(client)
    if (bucket === undefined) {
      const created = { tokens: this.capacity, filledAt: now, blockedUntil: 0 }
      this.#clients.set(client, created)
      return created
    }
    const passed = Math.max(0, now - bucket.filledAt) / 1000
    const { rate, intervalSeconds } = this.#limit
    bucket.tokens = Math.min(this.capacity, bucket.tokens + (passed * rate) / intervalSeconds)
    bucket.filledAt = now
    return bucket
  }

  #secondsFor(tokens: number): number {
    return Math.ceil((tokens * this.#limit.intervalSeconds) / this.#limit.rate)
  }
}

function refused(seconds: number): LimiterResult {
  return { allowed: false, remaining: 0, waitSeconds: Math.max(1, Math.ceil(seconds)) }
}
