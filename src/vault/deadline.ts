/**
 * Ends a call at its time limit, or when the caller's AbortSignal aborts, whichever comes first. The time limit covers
 * retries, the waits between them and a login on the way, as the timeout of the Go client does.
 *
 * `AbortSignal.any` is not used: on Node 20 a long-lived signal would keep every signal that was made from it in
 * memory. Here the listener is removed at the end of the call.
 */
import { setMaxListeners } from 'node:events'

/** Longest delay of a Node timer, 2^31 - 1 ms. */
const MAX_TIMER_MS = 2_147_483_647

export class Deadline {
  readonly #controller = new AbortController()
  readonly #caller: AbortSignal | undefined
  readonly #timer: NodeJS.Timeout | undefined
  readonly #endsAt: number
  readonly #onCallerAbort = (): void => this.#controller.abort(this.#caller?.reason)

  /** `timeoutMs` 0: no time limit. */
  constructor(timeoutMs: number, caller: AbortSignal | undefined, now: number) {
    this.#caller = caller
    this.#endsAt = timeoutMs > 0 ? now + timeoutMs : Number.POSITIVE_INFINITY
    if (timeoutMs > 0) {
      const expire = (): void => this.#controller.abort(new DOMException('the time limit of the call', 'TimeoutError'))
      this.#timer = setTimeout(expire, Math.min(timeoutMs, MAX_TIMER_MS))
    }
    // Many calls under way share one signal. From the eleventh on, Node would print a warning about a leak.
    if (caller !== undefined) setMaxListeners(0, caller)
    if (caller?.aborted === true) this.#onCallerAbort()
    else caller?.addEventListener('abort', this.#onCallerAbort, { once: true })
  }

  get signal(): AbortSignal {
    return this.#controller.signal
  }

  /** True when the caller's signal, not the time limit, ended the call. */
  get byCaller(): boolean {
    return this.#caller?.aborted === true
  }

  /** Whether something that takes `ms` can still end in time. */
  allows(ms: number, now: number): boolean {
    return now + ms < this.#endsAt
  }

  /** The promise's outcome, or a rejection with the signal's reason when the deadline comes first. */
  race<T>(promise: Promise<T>): Promise<T> {
    const signal = this.signal
    return new Promise((resolve, reject) => {
      const onAbort = (): void => reject(signal.reason)
      if (signal.aborted) onAbort()
      signal.addEventListener('abort', onAbort, { once: true })
      promise.then(resolve, reject).finally(() => signal.removeEventListener('abort', onAbort))
    })
  }

  dispose(): void {
    clearTimeout(this.#timer)
    this.#caller?.removeEventListener('abort', this.#onCallerAbort)
  }
}
