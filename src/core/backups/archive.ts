/** What a snapshot tells without a key. Every server writes a gzipped tar that ends with its sealed sums. */
import { createHash } from 'node:crypto'
import { createGunzip } from 'node:zlib'
import { VarintReader } from './varints.ts'

const TAIL = 16 * 1024
const SEALED_SUMS = 'SHA256SUMS.sealed'

export function sha256(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex')
}

/** gzip's own sum finds a cut. A server whose seal fails ends the archive properly, but without its last file. */
export async function isWhole(snapshot: Buffer): Promise<boolean> {
  return (await tailOf(snapshot))?.includes(SEALED_SUMS) === true
}

/** The ID of the seal key that a raft snapshot needs, if it records one. */
export async function sealKeyIdOf(snapshot: Buffer): Promise<string | undefined> {
  const tail = await tailOf(snapshot)
  const header = tail?.lastIndexOf(SEALED_SUMS) ?? -1
  if (tail === undefined || header === -1) return undefined
  // After a tar header of 512 bytes comes a BlobInfo of go-kms-wrapping: field 5 is `key_info`, and its field 3 `key_id`.
  const keyInfo = protobufField(tail.subarray(header + 512), 5)
  const id = keyInfo && protobufField(keyInfo, 3)?.toString()
  return id !== undefined && /^\w[\w-]*$/.test(id) ? id : undefined
}

/** A length-delimited field of a message that has only such fields and varints. */
function protobufField(message: Buffer, wanted: number): Buffer | undefined {
  const reader = new VarintReader(message)
  while (reader.at < message.length) {
    const [tag, value] = [reader.next(), reader.next()]
    if (tag === wanted * 8 + 2) return message.subarray(reader.at, reader.at + value)
    if (tag % 8 === 2) reader.at += value
  }
  return undefined
}

/** Undefined if gzip finds the snapshot damaged. */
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
