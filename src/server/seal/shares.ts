/**
 * Shares of the seal key, in Vault's format: 32 data bytes and one byte that identifies the share. If there is only one
 * share, it is the key itself.
 *
 * The caller must verify a combined key. Combining incorrect shares, or too few shares, silently produces an incorrect
 * key.
 */
import { combine, split } from 'shamir-secret-sharing'
import { keyCopy } from '../barrier/index.ts'
import { invalidRequest } from '../logical/index.ts'

const MIN_SHARE_BYTES = 16
const MAX_SHARE_BYTES = 33

export async function splitKey(
  key: Buffer,
  { shares, threshold }: { readonly shares: number; readonly threshold: number },
): Promise<Buffer[]> {
  if (shares === 1) return [keyCopy(key)]
  const plain = plainCopy(key)
  try {
    return (await split(plain, shares, threshold)).map(asBuffer)
  } finally {
    plain.fill(0)
  }
}

/** Combines shares into a key. Returns `undefined` if they are incompatible. */
export async function combineShares(shares: readonly Buffer[]): Promise<Buffer | undefined> {
  const [only] = shares
  if (shares.length === 1 && only !== undefined) return keyCopy(only)
  const plain = shares.map(plainCopy)
  try {
    return asBuffer(await combine(plain))
  } catch {
    // The shares differ in length or include a duplicate.
    return undefined
  } finally {
    for (const share of plain) share.fill(0)
  }
}

/** Copies a key into a plain Uint8Array, because the Shamir library does not accept Buffers. */
function plainCopy(key: Buffer): Uint8Array {
  return new Uint8Array(keyCopy(key).buffer)
}

/** Wraps the bytes in a Buffer without copying them. */
function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
}

/**
 * Decodes a key share from hex or base64. Hex is tried first, and is used if the result has a valid length.
 * @throws {LogicalError} 400 with Vault's error messages
 */
export function decodeShare(text: string): Buffer {
  const hex = /^(?:[0-9a-f]{2})+$/i.test(text) ? Buffer.from(text, 'hex') : undefined
  if (hex !== undefined && hex.length >= MIN_SHARE_BYTES && hex.length <= MAX_SHARE_BYTES) return hex
  if (!/^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/.test(text)) {
    throw invalidRequest("'key' must be a valid hex or base64 string")
  }
  const key = Buffer.from(text, 'base64')
  if (key.length < MIN_SHARE_BYTES)
    throw invalidRequest(`invalid key: key is shorter than minimum ${MIN_SHARE_BYTES} bytes`)
  if (key.length > MAX_SHARE_BYTES)
    throw invalidRequest(`invalid key: key is longer than maximum ${MAX_SHARE_BYTES} bytes`)
  return key
}
