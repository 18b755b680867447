/**
 * Runs work with the same key one after the other. Work with other keys does not wait.
 *
 * This is for code that reads, decides and then writes: nothing else can change the same thing in between. When a piece
 * of work fails, only its own caller gets the error.
 */
export class Turns {
  readonly #last = new Map<string, Promise<void>>()

  async run<T>(key: string, work: () => T | Promise<T>): Promise<T> {
    const before = this.#last.get(key)
    let finish = (): void => undefined
    const mine = new Promise<void>((resolve) => {
      finish = resolve
    })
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
