/**
 * A token bucket that limits how often a client may do something costly. It allows a burst of `atOnce` actions, then
 * `eachSecond` actions per second. Pure.
 */
export interface BurstLimits {
  readonly atOnce: number
  readonly eachSecond: number
}

export class BurstLimiter {
  readonly #limits: BurstLimits
  #left: number
  #at: number

  /** `now` is in Unix milliseconds. */
  constructor(limits: BurstLimits, now: number) {
    this.#limits = limits
    this.#left = limits.atOnce
    this.#at = now
  }

  /**
   * Takes one token from the bucket. If the bucket is empty, takes nothing and returns false. A clock that goes
   * backwards does not refill the bucket.
   */
  strike(now: number): boolean {
    const { atOnce, eachSecond } = this.#limits
    const passed = Math.max(0, now - this.#at) / 1000
    this.#at = now
    this.#left = Math.min(atOnce, this.#left + passed * eachSecond)
    if (this.#left < 1) return false
    this.#left -= 1
    return true
  }
}
