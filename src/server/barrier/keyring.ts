/**
 * The keyring: every key that has ever encrypted entries, plus the two keys that encrypt path names. Pure, except for
 * `wipe`.
 *
 * Stored at `core/keyring`, encrypted with the root key. The plaintext layout, with all numbers big-endian:
 *
 *     | 2 | name MAC key, 32 | name key, 32 | rotation: enabled, 1 | operations, 8 | interval, 8 |
 *         | count, 2 | count x ( term, 4 | installed, 8 | reserved, 8 | key, 32 ) |
 *
 * The 2 is the format version. Version 1, which has no rotation settings, is still readable and is upgraded on the next
 * write. Terms are in ascending order. The last term encrypts, and the others are used only to decrypt. `installed` and
 * `interval` are in milliseconds. `reserved` is an upper bound on the number of encryptions with the key. The number is
 * raised in blocks and stored before the encryptions happen. After a crash it may therefore be too large, but never too
 * small.
 *
 * Keys are held in Buffers, never in strings, so that `wipe` can erase them (security statement S45).
 */
import { keyCopy } from './key-bytes.ts'

export interface TermKey {
  readonly term: number
  readonly installed: number
  readonly reserved: number
  readonly key: Buffer
}

/** Automatic key rotation settings (`sys/rotate/config`). */
export interface Rotation {
  /**
   * Whether keys are rotated automatically. Even if false, a key is replaced before it has been used so often that
   * random nonces could collide.
   */
  readonly enabled: boolean
  /** Maximum number of encryptions per key. */
  readonly maxOperations: number
  /** Maximum key age in milliseconds. 0 means no limit. */
  readonly interval: number
}

export interface Keyring {
  readonly rotation: Rotation
  readonly nameMacKey: Buffer
  readonly nameKey: Buffer
  /** The keys in ascending term order. Never empty. */
  readonly terms: readonly [TermKey, ...TermKey[]]
}

const FORMAT = 2
const WITHOUT_ROTATION = 1
const KEY_BYTES = 32
const ROTATION_AT = 1 + 2 * KEY_BYTES
const ROTATION_BYTES = 1 + 8 + 8
const TERM_BYTES = 4 + 8 + 8 + KEY_BYTES
/**
 * Maximum number of encryptions per key. Random nonces risk colliding after 2^32 encryptions, and this limit is safely
 * below that number.
 */
export const MAX_ENCRYPTIONS = 3_865_470_566

const DEFAULT_KEY_ROTATION: Rotation = { enabled: true, maxOperations: MAX_ENCRYPTIONS, interval: 0 }

export function newKeyring(random: (bytes: number) => Buffer, now: number): Keyring {
  return {
    rotation: DEFAULT_KEY_ROTATION,
    nameMacKey: random(KEY_BYTES),
    nameKey: random(KEY_BYTES),
    terms: [{ term: 1, installed: now, reserved: 0, key: random(KEY_BYTES) }],
  }
}

export function activeTerm({ terms }: Keyring): TermKey {
  return terms.at(-1) ?? terms[0]
}

/** Returns a keyring with `key` added as the new active key. */
export function withNewTerm(keyring: Keyring, key: Buffer, reserved: number, now: number): Keyring {
  const { term } = activeTerm(keyring)
  return { ...keyring, terms: [...keyring.terms, { term: term + 1, installed: now, reserved, key }] }
}

/**
 * Returns a copy of the keyring with a new `reserved` value for the active key. That value is an upper bound on the
 * key's number of encryptions.
 */
export function withReserved(keyring: Keyring, reserved: number): Keyring {
  const [first, ...rest] = keyring.terms
  const last = rest.pop()
  if (last === undefined) return { ...keyring, terms: [{ ...first, reserved }] }
  return { ...keyring, terms: [first, ...rest, { ...last, reserved }] }
}

/** Returns the maximum number of encryptions for the active key. */
export function limitOf({ enabled, maxOperations }: Rotation, maxEncryptions: number): number {
  return enabled ? Math.min(maxOperations, maxEncryptions) : maxEncryptions
}

/** Checks whether the active key has reached its age or usage limit. */
export function isRotationDue({ rotation, terms }: Keyring, used: number, now: number): boolean {
  const { installed } = terms.at(-1) ?? terms[0]
  const { enabled, maxOperations, interval } = rotation
  return enabled && (used >= maxOperations || (interval > 0 && now - installed >= interval))
}

/** Serializes the keyring. The caller must wipe the result after encrypting it. */
export function encodeKeyring({ nameMacKey, nameKey, rotation, terms }: Keyring): Buffer {
  const countAt = ROTATION_AT + ROTATION_BYTES
  const bytes = Buffer.alloc(countAt + 2 + terms.length * TERM_BYTES)
  bytes[0] = FORMAT
  bytes.set(nameMacKey, 1)
  bytes.set(nameKey, 1 + KEY_BYTES)
  bytes[ROTATION_AT] = rotation.enabled ? 1 : 0
  bytes.writeBigUInt64BE(BigInt(rotation.maxOperations), ROTATION_AT + 1)
  bytes.writeBigUInt64BE(BigInt(rotation.interval), ROTATION_AT + 9)
  bytes.writeUInt16BE(terms.length, countAt)
  terms.forEach(({ term, installed, reserved, key }, index) => {
    const at = countAt + 2 + index * TERM_BYTES
    bytes.writeUInt32BE(term, at)
    bytes.writeBigUInt64BE(BigInt(installed), at + 4)
    bytes.writeBigUInt64BE(BigInt(reserved), at + 12)
    bytes.set(key, at + 20)
  })
  return bytes
}

/** Checks whether the keyring was written by a newer version of Plenum. */
export function isNewerKeyring(bytes: Buffer): boolean {
  return (bytes[0] ?? 0) > FORMAT
}

/**
 * Parses a keyring, copying every key so that the caller can wipe `bytes`. Returns `undefined` if the format is not
 * recognized.
 */
export function decodeKeyring(bytes: Buffer): Keyring | undefined {
  const format = bytes[0]
  if (format !== FORMAT && format !== WITHOUT_ROTATION) return undefined
  const countAt = ROTATION_AT + (format === FORMAT ? ROTATION_BYTES : 0)
  const termsAt = countAt + 2
  if (bytes.length < termsAt) return undefined
  const count = bytes.readUInt16BE(countAt)
  if (count === 0 || bytes.length !== termsAt + count * TERM_BYTES) return undefined
  const terms = Array.from({ length: count }, (_, index) => decodeTerm(bytes, termsAt + index * TERM_BYTES))
  const [first, ...rest] = terms
  if (first === undefined) return undefined
  return {
    rotation: format === FORMAT ? decodeRotation(bytes) : DEFAULT_KEY_ROTATION,
    nameMacKey: copyKey(bytes, 1),
    nameKey: copyKey(bytes, 1 + KEY_BYTES),
    terms: [first, ...rest],
  }
}

function decodeRotation(bytes: Buffer): Rotation {
  return {
    enabled: bytes[ROTATION_AT] === 1,
    maxOperations: Number(bytes.readBigUInt64BE(ROTATION_AT + 1)),
    interval: Number(bytes.readBigUInt64BE(ROTATION_AT + 9)),
  }
}

function decodeTerm(bytes: Buffer, at: number): TermKey {
  return {
    term: bytes.readUInt32BE(at),
    installed: Number(bytes.readBigUInt64BE(at + 4)),
    reserved: Number(bytes.readBigUInt64BE(at + 12)),
    key: copyKey(bytes, at + 20),
  }
}

function copyKey(bytes: Buffer, at: number): Buffer {
  return keyCopy(bytes.subarray(at, at + KEY_BYTES))
}

export function wipe({ nameMacKey, nameKey, terms }: Keyring): void {
  nameMacKey.fill(0)
  nameKey.fill(0)
  for (const { key } of terms) key.fill(0)
}
