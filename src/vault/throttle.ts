/**
 * Throttles all clients of a server when it responds with 429. A single 429 pauses all pending requests, so that they
 * do not hit the same rate limit. Requests are not delayed before the first 429.
 */

/**
 * How long to pause after a 429 without `Retry-After`. This matches the default interval of a rate limit quota. Vault
 * sends the header only if `enable_rate_limit_response_headers` is set.
 */
const DEFAULT_PAUSE_MS = 1000
/** The minimum pause, needed because `Retry-After` is in whole seconds and can be 0. */
const MIN_PAUSE_MS = 250
/**
 * How long to keep waiting while the server returns only 429s. After that, pending requests fail, and new requests no
 * longer wait.
 */
const MAX_WAIT_MS = 60_000

export class Throttle {
  #pausedUntil = 0
  #refusingSince: number | undefined

  /** Returns the time in ms until the next request can be sent. */
  remaining(now: number): number {
    return Math.max(0, this.#pausedUntil - now)
  }

  /** Call this for every response other than a 429. */
  accepted(): void {
    this.#refusingSince = undefined
  }

  /** Call this for every 429. Returns the delay in ms before the next attempt, or undefined to give up. */
  refused(retryAfterMs: number | undefined, now: number): number | undefined {
    this.#refusingSince ??= now
    const pause = Math.max(MIN_PAUSE_MS, retryAfterMs ?? DEFAULT_PAUSE_MS)
    if (now + pause - this.#refusingSince > MAX_WAIT_MS) return undefined
    this.#pausedUntil = Math.max(this.#pausedUntil, now + pause)
    return this.remaining(now)
  }
}
