/**
 * Finds expired tokens by scanning the index `expiry/<hour>/<second>/<id>` from the start.
 *
 * Invariant: the cost of a scan depends only on the number of expired tokens. The hours that appear in the index are
 * cached. If the earliest hour is still in the future, a scan does not read storage at all.
 */
import type { Storage } from '../storage/storage.ts'
import { hourOf, secondOf } from './record.ts'

export interface Due {
  readonly key: string
  readonly id: string
}

export class ExpiryIndex {
  readonly #storage: Storage
  readonly #hours: Set<string>

  constructor(storage: Storage) {
    this.#storage = storage
    this.#hours = new Set(storage.list('expiry/').map((name) => name.slice(0, -1)))
  }

  /** Records an expiry time. Call this before storing a new token or changing a token's expiry time. */
  note(expireTime: number | null): void {
    if (expireTime !== null) this.#hours.add(hourOf(expireTime))
  }

  /**
   * Returns up to `limit` index entries whose tokens expire in or before the current second, oldest first. Some of
   * these tokens may still be valid for a fraction of a second.
   */
  due(now: number, limit: number): Due[] {
    const found: Due[] = []
    for (const hour of [...this.#hours].sort()) {
      if (hour > hourOf(now)) break
      const seconds = this.#storage.list(`expiry/${hour}/`)
      if (seconds.length === 0 && hour < hourOf(now)) this.#hours.delete(hour)
      for (const second of seconds) {
        if (second.slice(0, -1) > secondOf(now)) return found
        const folder = `expiry/${hour}/${second}`
        for (const ids of this.#storage.pieces(folder, limit - found.length)) {
          found.push(...ids.map((id) => ({ key: folder + id, id })))
          if (found.length >= limit) return found
        }
      }
    }
    return found
  }
}
