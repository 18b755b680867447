/** Checks without a key that a snapshot is whole. Every server writes a gzipped tar that ends with its sealed sums. */
import { createHash } from 'node:crypto'
import { createGunzip } from 'node:zlib'

const TAIL = 16 * 1024

export function sha256(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex')
}

/** gzip's own sum finds a cut. A server whose seal fails ends the archive properly, but without its last file. */
export async function isWhole(snapshot: Buffer): Promise<boolean> {
  let tail = Buffer.alloc(0)
  try {
    for await (const chunk of createGunzip({ chunkSize: 1024 ** 2 }).end(snapshot))
      tail = Buffer.concat([tail, (chunk as Buffer).subarray(-TAIL)]).subarray(-TAIL)
  } catch (error) {
    if (error instanceof Error && 'code' in error && String(error.code).startsWith('Z_')) return false
    throw error
  }
  return tail.includes('SHA256SUMS.sealed')
}
