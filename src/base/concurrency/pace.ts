/**
 * Adapts the number of concurrent requests to a server, based on its response times.
 *
 * - If responses take less than twice as long as the fastest one, network latency dominates and the limit is doubled.
 *   This matters for a distant server: with a 30 ms round trip, 32 concurrent requests allow only about 1,000 requests
 *   per second, however fast the server is.
 * - If responses take two to four times as long, the server is saturated and more requests would only queue up, so the
 *   limit is unchanged.
 * - If responses take more than four times as long, the limit is lowered.
 * - If the server responds with 429 (too many requests), the limit is halved and never grows again.
 *
 * For a nearby server, the limit stays at the minimum. Such a server responds within a millisecond when idle, so any
 * load multiplies its response time.
 *
 * This class has no clock: callers measure the response times.
 */
export interface AdaptiveLimitBounds {
  /** The initial limit. Slow responses never lower the limit below this value. */
  readonly least: number
  /** The maximum number of concurrent requests. Each connection costs memory on both the client and the server. */
  readonly most: number
}

export class AdaptiveLimit {
  #limit: number
  #most: number
  readonly #least: number
  /** The highest value that `limit` can ever have. */
  readonly ceiling: number
  #shortest = Number.POSITIVE_INFINITY
  #sum = 0
  #count = 0
  #refusedAgo = Number.POSITIVE_INFINITY

  constructor({ least, most }: AdaptiveLimitBounds) {
    this.#limit = least
    this.#least = least
    this.#most = most
    this.ceiling = most
  }

  /** The current maximum number of concurrent requests. */
  get limit(): number {
    return this.#limit
  }

  /** Records a response. `ms` is the time since the request was sent on an open connection. */
  answered(ms: number): void {
    this.#shortest = Math.min(this.#shortest, ms)
    this.#sum += ms
    this.#count += 1
    this.#refusedAgo += 1
    if (this.#count < this.#limit) return
    this.#limit = nextLimit(this.#limit, this.#sum / this.#count / this.#shortest, {
      least: Math.min(this.#least, this.#most),
      most: this.#most,
    })
    this.#startRound()
  }

  /** Records a 429 response and halves the limit. Several 429 responses to concurrent requests count as one. */
  refused(): void {
    if (this.#refusedAgo < this.#limit) return
    this.#refusedAgo = 0
    this.#limit = Math.max(1, Math.floor(this.#limit / 2))
    this.#most = this.#limit
    this.#startRound()
  }

  #startRound(): void {
    this.#sum = 0
    this.#count = 0
  }
}

/**
 * Returns the concurrency limit for the next round of requests. `stretch` measures the slowdown: 2 means that recent
 * responses took, on average, twice as long as the fastest response. Pure.
 */
export function nextLimit(limit: number, stretch: number, { least, most }: AdaptiveLimitBounds): number {
  if (stretch < 2) return Math.min(most, limit * 2)
  if (stretch > 4) return Math.max(least, Math.floor(limit * 0.75))
  return limit
}
