/** Limits how many operations the web UI's server runs at once, so that one user cannot keep the others waiting. */
const MAX_RUNNING = 8
const MAX_RUNNING_FOR_ONE = 2
const MAX_WAITING_FOR_ONE = 32

export class Busy extends Error {}

export class Turns {
  readonly #running: string[] = []
  readonly #waiting: { readonly key: string; readonly start: () => void }[] = []

  /** Runs `work` when it is the turn of the user with this key. @throws {Busy} if their queue is full */
  async run<T>(key: string, work: () => Promise<T>): Promise<T> {
    if (this.#waiting.filter((one) => one.key === key).length >= MAX_WAITING_FOR_ONE) throw new Busy()
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#waiting.push({ key, start: resolve })
    this.#startNext()
    await promise
    try {
      return await work()
    } finally {
      this.#running.splice(this.#running.indexOf(key), 1)
      this.#startNext()
    }
  }

  #startNext(): void {
    const next = this.#waiting.find(
      ({ key }) => this.#running.filter((one) => one === key).length < MAX_RUNNING_FOR_ONE,
    )
    if (next === undefined || this.#running.length >= MAX_RUNNING) return
    this.#waiting.splice(this.#waiting.indexOf(next), 1)
    this.#running.push(next.key)
    next.start()
  }
}
