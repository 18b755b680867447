/**
 * An interruptible wait between two sync cycles. The wait ends early when sync is stopped, or when `ring` signals a
 * change in the database.
 *
 * Invariant: if `ring` is called during a sync cycle, the next wait returns immediately. The running cycle may have
 * missed the change.
 */
export class Alarm {
  #rung = false
  #wake: (() => void) | undefined

  ring(): void {
    this.#rung = true
    this.#wake?.()
  }

  /**
   * Discards earlier `ring` calls, so that they do not cut the next wait short. Use this when the next sync cycle will
   * check everything anyway.
   */
  reset(): void {
    this.#rung = false
  }

  /**
   * Resolves after `ms`, when `ring` is called, or when `signal` aborts. Any pending `ring` call is then discarded,
   * because the next sync cycle is about to start. Never rejects.
   */
  wait(ms: number, signal: AbortSignal): Promise<void> {
    if (this.#rung || signal.aborted) {
      this.#rung = false
      return Promise.resolve()
    }
    return new Promise((resolve) => {
      const done = (): void => {
        clearTimeout(timer)
        signal.removeEventListener('abort', done)
        this.#wake = undefined
        this.#rung = false
        resolve()
      }
      const timer = setTimeout(done, ms)
      signal.addEventListener('abort', done)
      this.#wake = done
    })
  }
}
