/**
 * A checksum of a store's entire contents, kept in the store and updated in the same transaction as each change.
 *
 * Invariant: recomputing the checksum of an undamaged file gives the stored value. Opening the store detects an entry
 * that was lost or whose key has changed. It also detects an entry that reverted to an old value because the disk lost
 * a write. A damaged entry is therefore never served as missing or stale. The checksum is not a signature: anyone who
 * modifies the file deliberately can also update the checksum.
 *
 * The checksum is the sum of the CRC-32 of each entry's key and value, modulo 2^48. It is stored as:
 *
 *     key     one NUL byte, which no storage key starts with
 *     value   | format version (1), 1 byte | number of entries, 6 bytes | sum, 6 bytes |     big-endian
 */
import { crc32 } from 'node:zlib'

export interface ContentSum {
  readonly count: number
  readonly sum: number
}

export const SUM_KEY: Buffer = Buffer.from([0])
export const EMPTY_CONTENT_SUM: ContentSum = { count: 0, sum: 0 }

const FORMAT = 1
const BYTES = 13
const MODULUS = 2 ** 48

export function isSumKey(key: Uint8Array): boolean {
  return key.length === 1 && key[0] === 0
}

/** Returns an entry's contribution to the checksum. */
export function entryDigest(key: Uint8Array, value: Uint8Array): number {
  return crc32(value, crc32(key))
}

export function withEntry({ count, sum }: ContentSum, digest: number): ContentSum {
  return { count: count + 1, sum: (sum + digest) % MODULUS }
}

export function withoutEntry({ count, sum }: ContentSum, digest: number): ContentSum {
  return { count: count - 1, sum: (sum + MODULUS - digest) % MODULUS }
}

export function encodeContentSum({ count, sum }: ContentSum): Buffer {
  const bytes = Buffer.alloc(BYTES)
  bytes[0] = FORMAT
  bytes.writeUIntBE(count, 1, 6)
  bytes.writeUIntBE(sum, 7, 6)
  return bytes
}

/** Returns `undefined` if the bytes are not a valid content checksum. */
export function decodeContentSum(bytes: Buffer): ContentSum | undefined {
  if (bytes.length !== BYTES || bytes[0] !== FORMAT) return undefined
  return { count: bytes.readUIntBE(1, 6), sum: bytes.readUIntBE(7, 6) }
}
