/**
 * Finds out how many requests to have under way at once with one server, from how long its answers take.
 *
 * - While answers take less than twice as long as the shortest one, most of that time is spent on the network, and the
 *   limit is doubled. That matters for a distant server: if it is 30 ms away, 32 requests at once are a thousand a
 *   second, however fast the server is.
 * - When they take longer, the server is always busy, and more requests would only wait there. The limit stays.
 * - When they take more than four times as long, the limit is lowered.
 * - When the server refuses with "too many requests" (429), the limit is halved, and never grows again.
 *
 * A near server answers within a millisecond when idle, and much later under load, so that its limit stays the lowest
 * one. This class has no clock: its callers measure the answers.
 */
export interface PaceBounds {
  /** The limit at the beginning. Slow answers never lower it below this. */
  readonly least: number
  /** The highest limit, because connections cost memory on both sides. */
  readonly most: number
}

export class Pace {
  #limit: number
  #most: number
  readonly #least: number
  /** The highest limit that this will ever give. */
  readonly ceiling: number
  #shortest = Number.POSITIVE_INFINITY
  #sum = 0
  #count = 0
  #refusedAgo = Number.POSITIVE_INFINITY

  constructor({ least, most }: PaceBounds) {
    this.#limit = least
    this.#least = least
    this.#most = most
    this.ceiling = most
  }

  /** Requests that may be under way at once. */
  get limit(): number {
    return this.#limit
  }

  /** Call this with each answer. `ms`: the time since its request was sent on an open connection. */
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

  /**
   * Call this when the server refused a request because there are too many. Refusals of requests that were under way at
   * the same time count once.
   */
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

/** Pure. `stretch`: the average time of the last answers, divided by that of the shortest answer. */
export function nextLimit(limit: number, stretch: number, { least, most }: PaceBounds): number {
  if (stretch < 2) return Math.min(most, limit * 2)
  if (stretch > 4) return Math.max(least, Math.floor(limit * 0.75))
  return limit
}
