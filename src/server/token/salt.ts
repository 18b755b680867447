/**
 * Derives storage keys from secrets with a salted HMAC, so that a key does not reveal its secret.
 *
 * Invariant: each storage view has its own random salt, stored once at `salt` (32 raw bytes) and never changed. Losing
 * the salt invalidates every token and secret ID in that view. Looking up secrets by HMAC also prevents timing leaks in
 * comparisons (security statement S27).
 */
import { HmacKey } from '../../base/sensitive/hmac.ts'
import type { Storage } from '../storage/storage.ts'

const KEY = 'salt'
const BYTES = 32

export class Salt {
  readonly #key: HmacKey

  private constructor(bytes: Uint8Array) {
    this.#key = new HmacKey(bytes)
  }

  /** Reads the view's salt, or returns `undefined` if none has been stored yet. */
  static read(storage: Storage): Salt | undefined {
    const bytes = storage.get(KEY)
    return bytes === undefined ? undefined : new Salt(bytes)
  }

  static async open(storage: Storage, random: (bytes: number) => Buffer): Promise<Salt> {
    const stored = Salt.read(storage)
    if (stored !== undefined) return stored
    const bytes = random(BYTES)
    await storage.commit([{ kind: 'put', key: KEY, value: bytes }])
    return new Salt(bytes)
  }

  /** Returns `h` followed by the secret's HMAC as 64 hexadecimal digits. */
  name(secret: string): string {
    return `h${this.#key.of(secret, 'hex')}`
  }

  /** Zeroes the salt. After this, `name` no longer returns valid keys. */
  erase(): void {
    this.#key.wipe()
  }
}
