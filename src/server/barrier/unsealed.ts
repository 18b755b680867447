/**
 * The state of an unsealed barrier: the keys and the data derived from them.
 *
 * With random nonces, a key can safely encrypt only a limited number of times. Uses are counted in advance: the barrier
 * "reserves" a block of encryptions by raising a counter in the stored keyring.
 *
 * Invariant: a key's actual uses never exceed the stored counter. If the counter would exceed the key's limit, the key
 * is rotated automatically. If the counter cannot be stored, encryption fails (with `barrier-exhausted` or the
 * underlying error), but reads continue.
 *
 * After unsealing, the barrier does not know how much of the last block was used, so it reserves a new block.
 */
import type { Storage } from '../storage/index.ts'
import { decryptSealed, encryptSealed, NoncePool, termOf } from './cipher.ts'
import { BarrierError, corrupt } from './errors.ts'
import {
  activeTerm,
  decodeKeyring,
  encodeKeyring,
  isNewerKeyring,
  isRotationDue,
  type Keyring,
  limitOf,
  type Rotation,
  type TermKey,
  wipe,
  withNewTerm,
  withReserved,
} from './keyring.ts'
import { Names } from './names.ts'

export const KEYRING_KEY = 'core/keyring'
/** The term (key number) that marks data as encrypted with the root key. Keyring terms start at 1. */
const KEYRING_TERM = 0

export interface UnsealedOptions {
  readonly lower: Storage
  readonly random: (bytes: number) => Buffer
  readonly now: () => number
  /** Maximum number of encryptions per key. */
  readonly maxEncryptions: number
  /** How many encryptions to count in advance each time the key's usage counter is stored. */
  readonly reserveAtOnce: number
}

/** The key that encrypts new writes. */
export interface ActiveKey {
  readonly term: number
  /** When the key was installed, in Unix milliseconds. */
  readonly installed: number
  /**
   * An upper bound on the number of encryptions with this key. The count is stored before the encryptions happen, so it
   * may be too high after a crash.
   */
  readonly encryptions: number
}

export class Unsealed {
  readonly names: Names
  readonly #options: UnsealedOptions
  readonly #nonces: NoncePool
  readonly #rootKey: Buffer
  #keyring: Keyring
  /** The active term and its key, cached for speed. */
  #active: TermKey
  readonly #keys = new Map<number, Buffer>()
  /** Total number of encryptions with the active key. Sealing does not reset the count. */
  #used: number
  /** The promise chain that serializes keyring changes. */
  #changes: Promise<unknown> = Promise.resolve()
  #reserving: Promise<void> | undefined
  #wiped = false

  constructor(keyring: Keyring, rootKey: Buffer, options: UnsealedOptions) {
    this.#options = options
    this.#nonces = new NoncePool(options.random)
    this.#rootKey = rootKey
    this.#keyring = keyring
    this.#active = activeTerm(keyring)
    for (const { term, key } of keyring.terms) this.#keys.set(term, key)
    this.#used = this.#active.reserved
    this.names = new Names(keyring)
  }

  get activeKey(): ActiveKey {
    const { term, installed } = this.#active
    return { term, installed, encryptions: this.#used }
  }

  get rotation(): Rotation {
    return this.#keyring.rotation
  }

  /**
   * Encrypts data with the active key. Call `reserve` first, to count the encryption against the key's usage limit.
   * @throws {BarrierError} `barrier-exhausted` if all reserved encryptions have been used.
   */
  encrypt(context: string, plain: Uint8Array): Buffer {
    if (this.#used >= this.#active.reserved) {
      this.#reserveAhead()
      throw new BarrierError(
        'barrier-exhausted',
        'the encryption key is temporarily unavailable until its usage counter is saved: try again',
      )
    }
    this.#used += 1
    if (this.#active.reserved - this.#used < this.#options.reserveAtOnce / 2) this.#reserveAhead()
    return encryptSealed(plain, { term: this.#active.term, key: this.#active.key, nonce: this.#nonces.take(), context })
  }

  /** Returns `undefined` if the bytes were not encrypted with this keyring and context. */
  decrypt(context: string, bytes: Uint8Array): Buffer | undefined {
    const term = termOf(bytes)
    const key = term === undefined ? undefined : this.#keys.get(term)
    return key === undefined ? undefined : decryptSealed(bytes, key, context)
  }

  encryptUnderRoot(context: string, plain: Uint8Array): Buffer {
    return encryptSealed(plain, { term: KEYRING_TERM, key: this.#rootKey, nonce: this.#nonces.take(), context })
  }

  decryptUnderRoot(context: string, bytes: Uint8Array): Buffer | undefined {
    return decryptSealed(bytes, this.#rootKey, context)
  }

  /** @throws {BarrierError} `barrier-corrupt` */
  open(path: string, bytes: Uint8Array): Buffer {
    const plain = this.decrypt(path, bytes)
    if (plain !== undefined) return plain
    const term = termOf(bytes)
    if (term === undefined) throw corrupt(path, 'is not an encrypted entry')
    throw corrupt(
      path,
      this.#keys.has(term) ? 'failed its integrity check' : 'refers to a key that is not in the keyring',
    )
  }

  /** Checks whether the key can encrypt `count` more times before its stored usage counter must be raised. */
  has(count: number): boolean {
    return this.#active.reserved - this.#used >= count
  }

  /**
   * Reserves more encryptions by raising the key's stored usage counter. Rejects if the counter cannot be stored. Call
   * `has` again afterwards, because other callers may already have used the reserved encryptions.
   */
  reserve(count: number): Promise<void> {
    this.#reserving ??= this.#change(() => this.#withMore(count)).finally(() => {
      this.#reserving = undefined
    })
    return this.#reserving
  }

  rotate(): Promise<void> {
    return this.#change(() => this.#withNewTerm(this.#options.reserveAtOnce))
  }

  setRotation(rotation: Rotation): Promise<void> {
    return this.#change(() => ({ ...this.#keyring, rotation }))
  }

  async rotateIfDue(): Promise<void> {
    if (isRotationDue(this.#keyring, this.#used, this.#options.now())) await this.rotate()
  }

  wipe(): void {
    this.#wiped = true
    wipe(this.#keyring)
    this.#rootKey.fill(0)
    this.#keys.clear()
    this.names.wipe()
  }

  #reserveAhead(): void {
    // Raise the key's usage counter in the background, and ignore a failure. A write that later needs the higher count
    // calls `reserve` itself and gets the error.
    this.reserve(1).catch(() => undefined)
  }

  #withMore(count: number): Keyring {
    const { maxEncryptions, reserveAtOnce } = this.#options
    const most = limitOf(this.#keyring.rotation, maxEncryptions)
    if (count > most)
      throw new BarrierError(
        'barrier-exhausted',
        'cannot encrypt this batch: it has more writes than one encryption key is allowed to encrypt',
      )
    const block = Math.max(count, reserveAtOnce)
    const reserved = this.#active.reserved + block
    return reserved > most ? this.#withNewTerm(block) : withReserved(this.#keyring, reserved)
  }

  #withNewTerm(reserved: number): Keyring {
    return withNewTerm(this.#keyring, this.#options.random(32), reserved, this.#options.now())
  }

  /** Queues a keyring change. It runs after the previous change, even if that one failed. */
  #change(next: () => Keyring): Promise<void> {
    const change = this.#replace(next, this.#changes)
    this.#changes = change.catch(() => undefined)
    return change
  }

  /** Stores the new keyring, then switches to it. */
  async #replace(next: () => Keyring, before: Promise<unknown>): Promise<void> {
    await before
    if (this.#wiped) throw sealed()
    const keyring = next()
    try {
      await storeKeyring(keyring, this.#rootKey, this.#nonces.take(), this.#options.lower)
      if (this.#wiped) throw sealed()
    } catch (error) {
      if (activeTerm(keyring).key !== this.#active.key) activeTerm(keyring).key.fill(0)
      throw error
    }
    this.#use(keyring)
  }

  #use(keyring: Keyring): void {
    const active = activeTerm(keyring)
    if (active.term !== this.#active.term) this.#used = 0
    this.#keyring = keyring
    this.#active = active
    this.#keys.set(active.term, active.key)
  }
}

export function sealed(): BarrierError {
  return new BarrierError('barrier-sealed', 'the barrier is sealed')
}

export async function storeKeyring(
  keyring: Keyring,
  rootKey: Buffer,
  nonce: Uint8Array,
  lower: Storage,
): Promise<void> {
  const plain = encodeKeyring(keyring)
  const value = encryptSealed(plain, { term: KEYRING_TERM, key: rootKey, nonce, context: KEYRING_KEY })
  plain.fill(0)
  await lower.commit([{ kind: 'put', key: KEYRING_KEY, value }])
}

/** Checks whether the store has a keyring. Without one, none of its entries can be decrypted. */
export function hasKeyring(storage: Pick<Storage, 'get'>): boolean {
  return storage.get(KEYRING_KEY) !== undefined
}

/** @throws {BarrierError} `barrier-corrupt`, `barrier-wrong-key` */
export function loadKeyring(rootKey: Buffer, lower: Storage): Keyring {
  const bytes = lower.get(KEYRING_KEY)
  if (bytes === undefined) throw corrupt(KEYRING_KEY, 'is missing')
  if (termOf(bytes) !== KEYRING_TERM) throw corrupt(KEYRING_KEY, 'is not a valid keyring')
  const plain = decryptSealed(bytes, rootKey, KEYRING_KEY)
  if (plain === undefined) {
    throw new BarrierError(
      'barrier-wrong-key',
      'cannot decrypt the keyring with this root key: the key belongs to another store, or the keyring was altered',
    )
  }
  const keyring = decodeKeyring(plain)
  const isNewer = isNewerKeyring(plain)
  plain.fill(0)
  if (isNewer) {
    throw new BarrierError(
      'barrier-version',
      "this store's keyring was written by a newer version of Plenum: upgrade to that version or later",
    )
  }
  if (keyring === undefined) throw corrupt(KEYRING_KEY, 'has a format that this version of Plenum does not support')
  return keyring
}
