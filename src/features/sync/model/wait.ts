/**
 * The wait between two passes of sync. It can be cut short: when the database reports a change, or when sync is
 * stopped.
 *
 * Invariant: a ring while nobody waits cuts the next wait short, because the pass that is under way may have missed the
 * change.
 */
export class Alarm {
  #rung = false
  #wake: (() => void) | undefined

  ring(): void {
    this.#rung = true
    this.#wake?.()
  }

  /** Forgets earlier rings. For a caller that is going to look at everything anyway, and need not do so sooner. */
  reset(): void {
    this.#rung = false
  }

  /** Resolves after `ms`, when rung, or when aborted. Forgets the ring, as the next pass begins now. Never rejects. */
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
