/**
 * Tracks in-flight requests and response counts since the server started. Stores no secret values.
 *
 * This code runs for every request. To stay cheap, it only keeps a reference to the request's state (`Exchange`) and
 * builds summaries on demand.
 */
import type { ResponseCount, InFlightRequest } from '../engines/system/index.ts'
import { Durations, type DurationSummary } from '../logical/durations.ts'
import type { Exchange } from './exchange.ts'

export class Activity {
  readonly #underWay = new Set<Exchange>()
  /** Response counts per operation, indexed by status class (2xx at index 2). */
  readonly #answers = new Map<string, number[]>()
  #logins = 0
  readonly #requestTimes = new Durations()
  readonly #loginTimes = new Durations()

  begin(exchange: Exchange): void {
    this.#underWay.add(exchange)
  }

  /** `began` and `ended` are monotonic clock readings, in milliseconds. */
  end(exchange: Exchange, status: number, began: number, ended: number): void {
    this.#underWay.delete(exchange)
    const { operation, open } = exchange
    const times = open ? this.#loginTimes : this.#requestTimes
    times.note(ended - began, ended)
    const counts = this.#answers.get(operation) ?? []
    const kind = Math.floor(status / 100)
    counts[kind] = (counts[kind] ?? 0) + 1
    this.#answers.set(operation, counts)
  }

  loggedIn(): void {
    this.#logins += 1
  }

  get logins(): number {
    return this.#logins
  }

  /** Returns duration summaries for authenticated requests and for requests to unauthenticated paths (logins). */
  times(now: number): { readonly requests: DurationSummary; readonly logins: DurationSummary } {
    return { requests: this.#requestTimes.summary(now), logins: this.#loginTimes.summary(now) }
  }

  underWay(): readonly InFlightRequest[] {
    return Array.from(this.#underWay, ({ id, time, request }) => ({
      id,
      start: time,
      address: request.remoteAddress,
      port: request.remotePort,
      path: `/v1/${request.path}`,
      method: request.method,
    }))
  }

  /** Returns the response counts in a stable order. */
  answers(): readonly ResponseCount[] {
    return [...this.#answers.keys()].sort().flatMap((operation) =>
      // The array is sparse, so this yields only the status classes that occurred.
      Object.entries(this.#answers.get(operation) ?? []).map(([kind, count]) => ({
        operation,
        status: `${kind}xx`,
        count,
      })),
    )
  }
}
