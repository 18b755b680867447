/**
 * The seal, which controls who can unseal the store.
 *
 *     shares  ->  seal key  ->  root key, at core/hsm/barrier-unseal-keys  ->  keyring, see the barrier
 *
 * The root key is encrypted with the seal key in the barrier's format and bound to the store ID. A root key record that
 * was copied from another store therefore cannot be decrypted.
 *
 * Invariants:
 * - Initialisation is all or nothing. Its last write is `core/seal-config`.
 * - Keys and shares are kept in Buffers and zeroed right after use. A share received over HTTP also existed as a
 *   string, which cannot be zeroed.
 * - Unseal progress is discarded on a wrong key, a reset, a successful unseal and sealing.
 *
 * Rekeying, recovery keys and seals other than Shamir are not supported.
 */
import { timingSafeEqual } from 'node:crypto'
import { type Barrier, decryptSealed, encryptSealed } from '../barrier/index.ts'
import { invalidRequest, type LogicalError } from '../logical/index.ts'
import type { Storage, Write } from '../storage/index.ts'
import {
  checkShares,
  decodeSealConfig,
  encodeSealConfig,
  isNewerSealConfig,
  SEAL_CONFIG_KEY,
  type SealConfig,
} from './config.ts'
import { Quorum } from './quorum.ts'
import { decodeShare, splitKey } from './shares.ts'
import { newUuid } from '../logical/uuid.ts'
import { CodedError } from '../../base/findings/coded-error.ts'

export interface SealStatus {
  readonly initialized: boolean
  readonly sealed: boolean
  /** 0 while uninitialised. */
  readonly threshold: number
  readonly shares: number
  /** The number of shares submitted so far. */
  readonly progress: number
  /** The nonce of the current unseal attempt. Empty if no share has been submitted. */
  readonly nonce: string
  /** Empty while uninitialised. */
  readonly storeId: string
}

export interface Seal {
  status(): SealStatus
  /**
   * Creates a new seal and keyring. The store stays sealed. The caller must zero the keys after use.
   * @throws {LogicalError} 400 with Vault's error messages
   */
  init(options: {
    readonly shares: number
    readonly threshold: number
  }): Promise<{ readonly keys: readonly Buffer[]; readonly rootKey: Buffer }>
  /**
   * Submits one share, in hex or base64, and unseals once the threshold is reached.
   * @throws {LogicalError} 400 with Vault's error messages
   */
  submitUnsealKey(text: string): Promise<SealStatus>
  resetUnseal(): SealStatus
  /**
   * Unseals with the complete seal key. If there is only one share, that share is the key.
   * @throws {LogicalError} 400 if the key is wrong
   */
  unsealWithKey(key: Buffer): Promise<void>
  /** @throws {LogicalError} 400 if `key` is not this store's seal key */
  verifyKey(key: Buffer): void
  /** Seals the barrier and discards the shares submitted so far. */
  sealNow(): void
  /**
   * Checks whether this store's key shares can also unseal a second store. Returns `same` if they can, `other` if the
   * second store needs different shares, and `none` if it has no Plenum seal.
   * @throws {SealError} if a newer version of Plenum sealed the second store, or its seal configuration is damaged
   */
  relationOf(other: Pick<Storage, 'get'>): 'same' | 'other' | 'none'
  /** Discards cached state after the storage contents have been replaced. The store must be sealed. */
  forget(): void
}

export interface SealOptions {
  readonly lower: Storage
  readonly barrier: Barrier
  readonly random: (bytes: number) => Buffer
}

export type SealErrorCode =
  /** The seal's stored data is missing or unreadable. */
  | 'seal-corrupt'
  /** The seal was written by a newer version of Plenum. */
  | 'seal-version'

export class SealError extends CodedError<SealErrorCode> {}

const ROOT_KEY_KEY = 'core/hsm/barrier-unseal-keys'
/**
 * The encryption format requires a term, which is the number of a key in the keyring. The root key is encrypted with
 * the seal key, which is not in the keyring, so this placeholder is stored as the term.
 */
const SEAL_TERM = 0
const KEY_BYTES = 32

export function createSeal({ lower, barrier, random }: SealOptions): Seal {
  let config: SealConfig | undefined
  const given = new Quorum()
  let nonce = ''

  /** Returns the seal configuration, which is cached once it exists. */
  function findConfig(): SealConfig | undefined {
    if (config !== undefined) return config
    config = configIn(lower)
    return config
  }

  function requireConfig(): SealConfig {
    const found = findConfig()
    if (found === undefined) throw invalidRequest('Vault is not initialized')
    return found
  }

  function status(): SealStatus {
    const found = findConfig()
    return {
      initialized: found !== undefined,
      sealed: barrier.sealed,
      threshold: found?.threshold ?? 0,
      shares: found?.shares ?? 0,
      progress: given.progress,
      nonce,
      storeId: found?.storeId ?? '',
    }
  }

  function forgetShares(): void {
    given.forget()
    nonce = ''
  }

  function rootKeyRecord(rootKey: Buffer, key: Buffer, storeId: string): Write {
    const value = encryptSealed(rootKey, { term: SEAL_TERM, key, nonce: random(12), context: contextOf(storeId) })
    return { kind: 'put', key: ROOT_KEY_KEY, value }
  }

  /**
   * Decrypts the root key with the seal key. The caller must zero the result.
   * @throws {LogicalError} if `key` is not this store's seal key
   */
  function openRootKey(key: Buffer | undefined): Buffer {
    const { storeId } = requireConfig()
    const bytes = lower.get(ROOT_KEY_KEY)
    if (bytes === undefined)
      throw new SealError(
        'seal-corrupt',
        `the stored entry ${ROOT_KEY_KEY} is missing: restore the store from a backup`,
      )
    const rootKey = key?.length === KEY_BYTES ? decryptSealed(bytes, key, contextOf(storeId)) : undefined
    if (rootKey === undefined) throw wrongKey()
    return rootKey
  }

  async function unsealWith(key: Buffer | undefined): Promise<void> {
    const rootKey = openRootKey(key)
    try {
      barrier.unseal(rootKey)
    } finally {
      rootKey.fill(0)
    }
    forgetShares()
    await barrier.ready()
  }

  /**
   * Unseals with the submitted shares, then discards them. If the shares are wrong, the client must start again from
   * the first share.
   */
  async function unsealWithShares(): Promise<void> {
    const combining = given.combine()
    forgetShares()
    const key = await combining
    try {
      await unsealWith(key)
    } finally {
      key?.fill(0)
    }
  }

  return {
    status,
    async init({ shares, threshold }) {
      checkShares({ shares, threshold })
      if (findConfig() !== undefined) throw invalidRequest('Vault is already initialized')
      const storeId = newUuid(random)
      const rootKey = random(KEY_BYTES)
      const sealKey = random(KEY_BYTES)
      try {
        await barrier.createKeyring(rootKey)
        const keys = await splitKey(sealKey, { shares, threshold })
        await lower.commit([
          rootKeyRecord(rootKey, sealKey, storeId),
          { kind: 'put', key: SEAL_CONFIG_KEY, value: encodeSealConfig({ shares, threshold, storeId }) },
        ])
        return { keys, rootKey }
      } catch (error) {
        rootKey.fill(0)
        throw error
      } finally {
        sealKey.fill(0)
      }
    },
    async submitUnsealKey(text) {
      const { threshold } = requireConfig()
      const share = decodeShare(text)
      if (!barrier.sealed) {
        share.fill(0)
        return status()
      }
      if (given.progress === 0) nonce = newUuid(random)
      if (given.add(share) && given.progress >= threshold) await unsealWithShares()
      return status()
    },
    resetUnseal() {
      forgetShares()
      return status()
    },
    unsealWithKey: unsealWith,
    verifyKey(key) {
      openRootKey(key).fill(0)
    },
    sealNow() {
      barrier.seal()
      forgetShares()
    },
    relationOf(other) {
      const records = [SEAL_CONFIG_KEY, ROOT_KEY_KEY].map((key) => ({ ours: lower.get(key), theirs: other.get(key) }))
      if (configIn(other) === undefined || records.some(({ theirs }) => theirs === undefined)) return 'none'
      // Identical seal records mean identical key shares, because changing the shares always rewrites the encrypted
      // root key.
      return records.every(({ ours, theirs }) => isEqual(ours, theirs)) ? 'same' : 'other'
    },
    forget() {
      config = undefined
      forgetShares()
    },
  }
}

function isEqual(a: Uint8Array | undefined, b: Uint8Array | undefined): boolean {
  return a !== undefined && a.length === b?.length && timingSafeEqual(a, b)
}

/** @throws {SealError} */
function configIn(storage: Pick<Storage, 'get'>): SealConfig | undefined {
  const bytes = storage.get(SEAL_CONFIG_KEY)
  if (bytes === undefined) return undefined
  const config = decodeSealConfig(bytes)
  if (config !== undefined) return config
  if (isNewerSealConfig(bytes))
    throw new SealError(
      'seal-version',
      "this store's seal was written by a newer version of Plenum: upgrade to that version or later",
    )
  throw new SealError('seal-corrupt', `the stored entry ${SEAL_CONFIG_KEY} is damaged: restore the store from a backup`)
}

function contextOf(storeId: string): string {
  return `${ROOT_KEY_KEY}\0${storeId}`
}

function wrongKey(): LogicalError {
  return invalidRequest('unseal failed, invalid key')
}
