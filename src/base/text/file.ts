/** Reads the bytes of a file. Only this file of the folder touches the disk. */
import { closeSync, openSync, readSync } from 'node:fs'
import { MAX_FILE_SIZE } from './limits.ts'

const CHUNK = 64 * 1024

/**
 * Reads a whole file. Of a larger one than `most` it returns one byte more than `most`, so that the caller sees this.
 * The bytes are counted while they are read, because a pipe has no size.
 * @throws the error of the system, such as ENOENT
 */
export function readBytes(path: string, most: number = MAX_FILE_SIZE): Buffer {
  const file = openSync(path, 'r')
  try {
    const chunks: Buffer[] = []
    let size = 0
    while (size <= most) {
      const chunk = Buffer.allocUnsafe(Math.min(CHUNK, most + 1 - size))
      const read = readSync(file, chunk)
      if (read === 0) break
      chunks.push(chunk.subarray(0, read))
      size += read
    }
    return Buffer.concat(chunks, size)
  } finally {
    closeSync(file)
  }
}
