/**
 * The encryption barrier. It encrypts all stored values and paths. On every read, it verifies that the value is
 * authentic and belongs at that path.
 *
 * Invariant: an altered entry causes an error. It is never treated as absent or returned as other data (security
 * statement S46).
 *
 * The barrier cannot detect that an entry was deleted or rolled back to an older value. To detect that, a caller must
 * store a revision in a second entry, as the KV engine does. A rollback of the whole store is not detectable either.
 *
 * While sealed, the barrier has no keys or plaintext values in memory (security statement S45).
 */
import type { Storage } from '../storage/index.ts'
import { keyCopy } from './key-bytes.ts'
import { MAX_ENCRYPTIONS, newKeyring, type Rotation, wipe } from './keyring.ts'
import { type ActiveKey, loadKeyring, sealed, storeKeyring, Unsealed } from './unsealed.ts'
import { createView } from './view.ts'

export interface Barrier {
  readonly sealed: boolean
  /**
   * Decrypts the keyring with the root key and keeps a copy of the root key. Does nothing if the barrier is already
   * unsealed.
   * @throws {BarrierError} `barrier-wrong-key`, `barrier-corrupt`
   */
  unseal(rootKey: Buffer): void
  /**
   * Waits until `encrypt` can be called after unsealing. Each key has a usage limit, and uses are counted in advance.
   * The barrier must therefore save a higher count in the keyring before it encrypts anything.
   *
   * The promise resolves even if saving fails. Reads then still work, but writes throw the error from that failure.
   */
  ready(): Promise<void>
  /** Overwrites the keys and drops all caches. */
  seal(): void
  /** Returns a `Storage` for the entries under `prefix`, which must be empty or end in `/`. Its `close` is a no-op. */
  view(prefix: string): Storage
  /** Installs a new key for future writes. Old keys remain available for reading. */
  rotate(): Promise<void>
  /** Rotates the active key if it has reached the age or usage limit in `rotation`. */
  rotateIfDue(): Promise<void>
  readonly rotation: Rotation
  /** Updates the automatic rotation settings, which are stored in the keyring. */
  setRotation(rotation: Rotation): Promise<void>
  readonly activeKey: ActiveKey
  /** Encrypts data that is not stored in the barrier (batch tokens). Decryption needs the same context. */
  encrypt(context: string, plain: Uint8Array): Buffer
  /**
   * Returns `undefined` if the bytes were altered. Also returns `undefined` if they were encrypted by another barrier
   * or for another context.
   */
  decrypt(context: string, bytes: Uint8Array): Buffer | undefined
  /**
   * Encrypts data with the root key, for example the checksums of a snapshot. Decryption needs the same root key and
   * context.
   */
  encryptUnderRoot(context: string, plain: Uint8Array): Buffer
  /**
   * Returns `undefined` if the bytes were altered. Also returns `undefined` if they were encrypted with another root
   * key or for another context.
   */
  decryptUnderRoot(context: string, bytes: Uint8Array): Buffer | undefined
  /** Stores a new keyring encrypted with `rootKey`. The barrier stays sealed. */
  createKeyring(rootKey: Buffer): Promise<void>
}

export interface BarrierOptions {
  readonly lower: Storage
  readonly random: (bytes: number) => Buffer
  /** Returns the current time in Unix milliseconds. */
  readonly now: () => number
  /** Hard limit on encryptions per key, regardless of `rotation`. Default: 3,865,470,566, as in Vault. */
  readonly maxEncryptions?: number
  /** The key's stored usage counter is raised in advance, by this many encryptions at a time. Default: 65,536. */
  readonly reserveAtOnce?: number
}

const RESERVE_AT_ONCE = 65_536

export function createBarrier(options: BarrierOptions): Barrier {
  const { lower, random, now, maxEncryptions = MAX_ENCRYPTIONS, reserveAtOnce = RESERVE_AT_ONCE } = options
  let state: Unsealed | undefined

  function unsealed(): Unsealed {
    if (state === undefined) throw sealed()
    return state
  }

  return {
    get sealed() {
      return state === undefined
    },
    unseal(rootKey) {
      if (state !== undefined) return
      const keyring = loadKeyring(rootKey, lower)
      state = new Unsealed(keyring, keyCopy(rootKey), {
        lower,
        random,
        now,
        maxEncryptions,
        reserveAtOnce: Math.min(reserveAtOnce, maxEncryptions),
      })
    },
    async ready() {
      const current = unsealed()
      if (!current.has(1)) await current.reserve(1).catch(() => undefined)
    },
    seal() {
      state?.wipe()
      state = undefined
    },
    view: (prefix) => createView(prefix, lower, unsealed),
    rotate: async () => unsealed().rotate(),
    rotateIfDue: async () => unsealed().rotateIfDue(),
    get rotation() {
      return unsealed().rotation
    },
    setRotation: async (rotation) => unsealed().setRotation(rotation),
    get activeKey() {
      return unsealed().activeKey
    },
    // Prefix the context with NUL. A stored entry uses its path as the context, and paths never contain NUL. This
    // ciphertext therefore cannot be swapped with that of a stored entry.
    encrypt: (context, plain) => unsealed().encrypt(`\0${context}`, plain),
    decrypt: (context, bytes) => unsealed().decrypt(`\0${context}`, bytes),
    encryptUnderRoot: (context, plain) => unsealed().encryptUnderRoot(`\0${context}`, plain),
    decryptUnderRoot: (context, bytes) => unsealed().decryptUnderRoot(`\0${context}`, bytes),
    async createKeyring(rootKey) {
      const keyring = newKeyring(random, now())
      await storeKeyring(keyring, rootKey, random(12), lower)
      wipe(keyring)
    },
  }
}
