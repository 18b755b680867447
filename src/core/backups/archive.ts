/**
 * Inspects a snapshot without decrypting it. On every supported server, a snapshot is a gzipped tar archive. Its last
 * file contains checksums that are encrypted with the server's seal.
 */
import { createHash } from 'node:crypto'
import { createGunzip } from 'node:zlib'
import { VarintReader } from './varints.ts'

const TAIL = 16 * 1024
const SEALED_SUMS = 'SHA256SUMS.sealed'

export function sha256(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex')
}

/**
 * Checks that a snapshot is complete: the gzip checksum must match, and the archive must contain `SHA256SUMS.sealed`.
 * If Vault fails to create that file, it still writes a valid archive, so the gzip checksum alone is not enough.
 */
export async function isCompleteSnapshot(snapshot: Buffer): Promise<boolean> {
  return (await tailOf(snapshot))?.includes(SEALED_SUMS) === true
}

/** Returns the ID of the seal key that a Raft snapshot needs, if the snapshot records one. */
export async function sealKeyIdOf(snapshot: Buffer): Promise<string | undefined> {
  const tail = await tailOf(snapshot)
  const header = tail?.lastIndexOf(SEALED_SUMS) ?? -1
  if (tail === undefined || header === -1) return undefined
  // The 512-byte tar header is followed by a go-kms-wrapping BlobInfo, whose field 5 is `key_info`. Field 3 of
  // `key_info` is `key_id`.
  const keyInfo = protobufField(tail.subarray(header + 512), 5)
  const id = keyInfo && protobufField(keyInfo, 3)?.toString()
  return id !== undefined && /^\w[\w-]*$/.test(id) ? id : undefined
}

/**
 * Returns a length-delimited field of a protobuf message. The message must contain only length-delimited fields and
 * varints.
 */
export function protobufField(message: Buffer, wanted: number): Buffer | undefined {
  const reader = new VarintReader(message)
  while (reader.at < message.length) {
    const [tag, value] = [reader.next(), reader.next()]
    if (tag === wanted * 8 + 2) return message.subarray(reader.at, reader.at + value)
    if (tag % 8 === 2) reader.at += value
  }
  return undefined
}

/** Returns the end of the decompressed snapshot, or undefined if the gzip data is damaged. */
async function tailOf(snapshot: Buffer): Promise<Buffer | undefined> {
  let tail = Buffer.alloc(0)
  try {
    for await (const chunk of createGunzip({ chunkSize: 1024 ** 2 }).end(snapshot))
      tail = Buffer.concat([tail, (chunk as Buffer).subarray(-TAIL)]).subarray(-TAIL)
  } catch (error) {
    if (error instanceof Error && 'code' in error && String(error.code).startsWith('Z_')) return undefined
    throw error
  }
  return tail
}
