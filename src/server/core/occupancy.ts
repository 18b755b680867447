/**
 * Counts in-flight requests, so that sealing can wait for them before it closes the audit devices. For example, the
 * request that seals the server must still log its response.
 */
export class Occupancy {
  readonly #onEmpty: () => void
  #inside = 0
  #ended = false

  /** `onEmpty` is called once, when `end` has been called and no requests are in flight. */
  constructor(onEmpty: () => void) {
    this.#onEmpty = onEmpty
  }

  get ended(): boolean {
    return this.#ended
  }

  enter(): void {
    this.#inside += 1
  }

  leave(): void {
    this.#inside -= 1
    if (this.#ended && this.#inside === 0) this.#onEmpty()
  }

  /** Marks the session as ended. No new requests start after this. */
  end(): void {
    this.#ended = true
    if (this.#inside === 0) this.#onEmpty()
  }
}
