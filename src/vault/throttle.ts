/**
 * Slows down all clients of one server together when it answers 429. A refusal pauses every request, so that those
 * which are still to be sent do not run into the same quota. Until the first refusal nothing waits.
 */

/** The default interval of a quota. Vault sends `Retry-After` only with `enable_rate_limit_response_headers`. */
const DEFAULT_PAUSE_MS = 1000
/** `Retry-After` counts whole seconds, and may be 0. */
const MIN_PAUSE_MS = 250
/** Requests fail, and later ones do not wait again, once the server has refused all of them for this long. */
const PATIENCE_MS = 60_000

export class Throttle {
  #pausedUntil = 0
  #refusingSince: number | undefined

  /** Milliseconds until the next request may be sent. */
  remaining(now: number): number {
    return Math.max(0, this.#pausedUntil - now)
  }

  /** Call this with each answer but a 429. */
  accepted(): void {
    this.#refusingSince = undefined
  }

  /** Call this with each 429. Returns the milliseconds to wait before another attempt, or undefined to give up. */
  refused(retryAfterMs: number | undefined, now: number): number | undefined {
    this.#refusingSince ??= now
    const pause = Math.max(MIN_PAUSE_MS, retryAfterMs ?? DEFAULT_PAUSE_MS)
    if (now + pause - this.#refusingSince > PATIENCE_MS) return undefined
    this.#pausedUntil = Math.max(this.#pausedUntil, now + pause)
    return this.remaining(now)
  }
}
