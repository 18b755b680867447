/**
 * Collects key shares until the threshold is reached. Used to unseal, rekey, verify new shares and generate a root
 * token.
 *
 * Invariant: each share counts once, shares are compared in constant time, and a share is zeroed once it is used or
 * discarded.
 *
 * The caller must verify the combined key. Combining incorrect shares, or too few shares, silently produces an
 * incorrect key.
 */
import { timingSafeEqual } from 'node:crypto'
import { combineShares } from './shares.ts'

export class Quorum {
  #given: Buffer[] = []

  /** The number of shares submitted so far. */
  get progress(): number {
    return this.#given.length
  }

  /** Adds a share and takes ownership of its buffer. Returns false if the share was already submitted. */
  add(share: Buffer): boolean {
    const known = this.#given.filter((other) => other.length === share.length && timingSafeEqual(other, share))
    if (known.length > 0) {
      share.fill(0)
      return false
    }
    this.#given.push(share)
    return true
  }

  /**
   * Combines the collected shares into a key, which the caller must zero. Returns `undefined` if the shares are
   * incompatible.
   *
   * The list of collected shares is cleared immediately, so a share that arrives during this call counts towards the
   * next attempt.
   */
  async combine(): Promise<Buffer | undefined> {
    const shares = this.#given
    this.#given = []
    try {
      return await combineShares(shares)
    } finally {
      for (const share of shares) share.fill(0)
    }
  }

  forget(): void {
    for (const share of this.#given) share.fill(0)
    this.#given = []
  }
}
