/** Reads the bytes of a file. Only this file of the folder touches the disk. */
import { closeSync, constants, fstatSync, openSync, readSync } from 'node:fs'
import { CodedError } from '../findings/coded-error.ts'
import { MAX_FILE_SIZE, sizeText } from './limits.ts'

const CHUNK = 64 * 1024

export class FileLimitError extends CodedError<'file-too-large' | 'file-not-regular'> {}

/**
 * Reads a whole file. Of a larger one than `most` it returns one byte more than `most`, so that the caller sees this.
 * The bytes are counted while they are read, because a pipe has no size.
 * @throws the error of the system, such as ENOENT
 */
export function readBytes(path: string, most: number = MAX_FILE_SIZE): Buffer {
  return withFile(path, constants.O_RDONLY, (file) => readUpTo(file, most + 1))
}

/**
 * Reads a file that the user names, which may be a pipe. A regular file is refused by its size, without being read.
 * @throws {FileLimitError}, or the error of the system
 */
export function readWithinLimit(path: string, most: number = MAX_FILE_SIZE): Buffer {
  return withFile(path, constants.O_RDONLY, (file) => readAll(file, path, most))
}

/**
 * Reads a file that Plenum wrote. A pipe or device in its place is refused, because reading it might never end.
 * @throws {FileLimitError}, or the error of the system
 */
export function readStoredFile(path: string, most: number = MAX_FILE_SIZE): Buffer {
  // Without O_NONBLOCK, opening a pipe waits for a writer.
  return withFile(path, constants.O_RDONLY | constants.O_NONBLOCK, (file) => {
    const found = fstatSync(file)
    // Reading a folder fails with the system's own error.
    if (found.isFile() || found.isDirectory()) return readAll(file, path, most)
    throw new FileLimitError('file-not-regular', `${path} is not a regular file`)
  })
}

function withFile(path: string, flags: number, read: (file: number) => Buffer): Buffer {
  const file = openSync(path, flags)
  try {
    return read(file)
  } finally {
    closeSync(file)
  }
}

function readAll(file: number, path: string, most: number): Buffer {
  const { size } = fstatSync(file)
  const bytes = size > most ? undefined : readUpTo(file, most + 1, size + 1)
  if (bytes !== undefined && bytes.length <= most) return bytes
  throw new FileLimitError('file-too-large', `${path} is larger than ${sizeText(most)}`)
}

/** With a right guess of the size, the bytes are read into one buffer and never copied. */
function readUpTo(file: number, limit: number, guess = 0): Buffer {
  let bytes = Buffer.allocUnsafe(Math.min(limit, Math.max(guess, CHUNK)))
  let size = 0
  while (size < limit) {
    if (size === bytes.length) bytes = Buffer.concat([bytes], Math.min(limit, size * 2))
    const read = readSync(file, bytes, size, bytes.length - size, null)
    if (read === 0) break
    size += read
  }
  return bytes.subarray(0, size)
}
