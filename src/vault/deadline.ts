/**
 * Aborts a call when it times out or when the caller's AbortSignal fires, whichever happens first. As in Vault's Go
 * client, the timeout includes retries, the delays between them, and any login that the call triggers.
 *
 * `AbortSignal.any` would create two signals for every call, which is expensive. This class creates one only on demand,
 * and removes its listener when the call finishes.
 */
import { setMaxListeners } from 'node:events'

/** Longest delay of a Node timer, 2^31 - 1 ms. */
const MAX_TIMER_MS = 2_147_483_647

/** The part of an `AbortSignal` that a request needs. */
export interface Abortable {
  readonly aborted: boolean
  readonly reason: unknown
  addEventListener(type: 'abort', listener: () => void): void
  removeEventListener(type: 'abort', listener: () => void): void
}

export class Deadline implements Abortable {
  #controller: AbortController | undefined
  #listeners: (() => void)[] = []
  readonly #caller: AbortSignal | undefined
  readonly #timer: NodeJS.Timeout | undefined
  readonly #endsAt: number
  readonly #onCallerAbort = (): void => this.#abort(this.#caller?.reason)

  /** A `timeoutMs` of 0 disables the timeout. */
  constructor(timeoutMs: number, caller: AbortSignal | undefined, now: number) {
    this.#caller = caller
    this.#endsAt = timeoutMs > 0 ? now + timeoutMs : Number.POSITIVE_INFINITY
    if (timeoutMs > 0) {
      const expire = (): void => this.#abort(new DOMException('the call timed out', 'TimeoutError'))
      this.#timer = setTimeout(expire, Math.min(timeoutMs, MAX_TIMER_MS))
    }
    // Remove the listener limit. Many concurrent calls can share one signal, and Node prints a leak warning above ten
    // listeners.
    if (caller !== undefined) setMaxListeners(0, caller)
    if (caller?.aborted === true) this.#onCallerAbort()
    else caller?.addEventListener('abort', this.#onCallerAbort)
  }

  /** Created on first use, because an `AbortSignal` is expensive and most calls need none. */
  get signal(): AbortSignal {
    this.#controller ??= new AbortController()
    return this.#controller.signal
  }

  get aborted(): boolean {
    return this.#controller?.signal.aborted === true
  }

  get reason(): unknown {
    return this.#controller?.signal.reason
  }

  addEventListener(_: 'abort', listener: () => void): void {
    this.#listeners.push(listener)
  }

  removeEventListener(_: 'abort', listener: () => void): void {
    this.#listeners = this.#listeners.filter((one) => one !== listener)
  }

  #abort(reason: unknown): void {
    this.#controller ??= new AbortController()
    this.#controller.abort(reason)
    for (const listener of this.#listeners.splice(0)) listener()
  }

  /** True if the call was aborted by the caller's signal rather than by the timeout. */
  get byCaller(): boolean {
    return this.#caller?.aborted === true
  }

  /** Checks whether an operation that takes `ms` would finish before the deadline. */
  allows(ms: number, now: number): boolean {
    return now + ms < this.#endsAt
  }

  /**
   * Waits for the promise. If the call is aborted or times out before the promise settles, rejects with the signal's
   * reason.
   */
  race<T>(promise: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      if (this.aborted) reject(this.reason)
      this.#listeners.push(() => reject(this.reason))
      promise.then(resolve, reject)
    })
  }

  dispose(): void {
    clearTimeout(this.#timer)
    this.#caller?.removeEventListener('abort', this.#onCallerAbort)
  }
}
