/**
 * A wrapper that prevents a secret from being accidentally printed, serialised or loosely compared.
 *
 * Invariant: the value can only be read with `reveal()`, which is easy to search for. Printing, JSON, string
 * concatenation and `util.inspect` all produce `[sensitive]`.
 *
 * The wrapper does not erase memory, because JavaScript strings cannot be overwritten. Encryption keys must be erased,
 * so `server/seal` keeps them in Buffers and zeroes them itself.
 */

const MASK = '[sensitive]'

export class Sensitive<T> {
  readonly #value: T

  constructor(value: T) {
    this.#value = value
  }

  /** Returns the secret value. Every call is a potential leak, so use it sparingly. */
  reveal(): T {
    return this.#value
  }

  /** Derives a new secret from this one without calling `reveal()`. */
  map<U>(change: (value: T) => U): Sensitive<U> {
    return new Sensitive(change(this.#value))
  }

  toString(): string {
    return MASK
  }

  toJSON(): string {
    return MASK
  }
}

Object.defineProperty(Sensitive.prototype, Symbol.for('nodejs.util.inspect.custom'), { value: () => MASK })

/** Shorthand for `new Sensitive(value)`. */
export function sensitive<T>(value: T): Sensitive<T> {
  return new Sensitive(value)
}
