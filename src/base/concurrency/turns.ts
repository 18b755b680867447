/**
 * A per-key mutex: tasks with the same key run one at a time, and tasks with different keys run concurrently.
 *
 * Use it for read-modify-write sequences, so that no other task changes the same data in between. If a task fails, only
 * its own caller gets the error.
 */
export class KeyedMutex {
  readonly #last = new Map<string, Promise<void>>()

  async run<T>(key: string, work: () => T | Promise<T>): Promise<T> {
    const before = this.#last.get(key)
    const { promise: mine, resolve: finish } = Promise.withResolvers<void>()
    this.#last.set(key, mine)
    try {
      if (before !== undefined) await before
      return await work()
    } finally {
      finish()
      if (this.#last.get(key) === mine) this.#last.delete(key)
    }
  }
}
