/** Reads files with a size limit. This is the only module in the folder that accesses the disk. */
import { closeSync, constants, existsSync, fstatSync, openSync, readSync } from 'node:fs'
import { CodedError } from '../findings/coded-error.ts'
import { parseRecord } from '../json/record.ts'
import { MAX_FILE_SIZE, MAX_RECORD_SIZE, sizeText } from './limits.ts'

const CHUNK = 64 * 1024

export class FileLimitError extends CodedError<'file-too-large' | 'file-not-regular'> {}

/**
 * Reads a whole file. If the file is larger than `maxBytes`, returns `maxBytes + 1` bytes, so the caller can tell that
 * the limit was exceeded. Bytes are counted during the read, because a pipe has no size.
 * @throws a system error, such as ENOENT
 */
export function readBytes(path: string, maxBytes: number = MAX_FILE_SIZE): Buffer {
  return withFile(path, constants.O_RDONLY, (file) => readUpTo(file, maxBytes + 1, fstatSync(file).size))
}

/**
 * Reads a file of any size in parts, with one character for each byte. Use this to search a file for ASCII text.
 * @throws a system error
 */
export function* readChunks(path: string): Generator<string> {
  const file = openSync(path, constants.O_RDONLY)
  try {
    const bytes = Buffer.allocUnsafe(CHUNK)
    for (let size = readSync(file, bytes); size > 0; size = readSync(file, bytes))
      yield bytes.toString('latin1', 0, size)
  } finally {
    closeSync(file)
  }
}

/**
 * Reads a user-specified file, which may be a pipe. A regular file that is too large is rejected without being read.
 * @throws {FileLimitError}, or a system error
 */
export function readWithinLimit(path: string, maxBytes: number = MAX_FILE_SIZE): Buffer {
  return withFile(path, constants.O_RDONLY, (file) => readAll(file, path, maxBytes))
}

/**
 * Reads a file that Plenum wrote. Rejects a pipe or device at that path, because the read might never finish.
 * @throws {FileLimitError}, or a system error
 */
export function readStoredFile(path: string, maxBytes: number = MAX_FILE_SIZE): Buffer {
  // Without O_NONBLOCK, opening a pipe waits for a writer.
  return withFile(path, constants.O_RDONLY | constants.O_NONBLOCK, (file) => {
    const found = fstatSync(file)
    // Do not reject a folder here. Reading it fails later with the usual system error (EISDIR).
    if (found.isFile() || found.isDirectory()) return readAll(file, path, maxBytes)
    throw new FileLimitError('file-not-regular', `${path} is not a regular file`)
  })
}

/** Like `readStoredFile`, but returns text, or undefined if the file does not exist. */
export function readStoredText(path: string, maxBytes: number = MAX_FILE_SIZE): string | undefined {
  return existsSync(path) ? readStoredFile(path, maxBytes).toString() : undefined
}

/** Returns the fields of a JSON file that Plenum wrote: none if it is damaged, and undefined if it does not exist. */
export function readStoredRecord(
  path: string,
  maxBytes: number = MAX_RECORD_SIZE,
): Readonly<Record<string, unknown>> | undefined {
  const text = readStoredText(path, maxBytes)
  return text === undefined ? undefined : (parseRecord(text) ?? {})
}

export function withFile<T>(path: string, flags: number | 'r', read: (file: number) => T): T {
  const file = openSync(path, flags)
  try {
    return read(file)
  } finally {
    closeSync(file)
  }
}

function readAll(file: number, path: string, maxBytes: number): Buffer {
  const { size } = fstatSync(file)
  const bytes = size > maxBytes ? undefined : readUpTo(file, maxBytes + 1, size)
  if (bytes !== undefined && bytes.length <= maxBytes) return bytes
  throw new FileLimitError('file-too-large', `${path} is larger than ${sizeText(maxBytes)}`)
}

/**
 * Reads up to `limit` bytes. If `expected` is the file's size, the bytes are read into a single buffer and never copied.
 * A pipe reports a size of 0.
 */
function readUpTo(file: number, limit: number, expected: number): Buffer {
  let bytes = Buffer.allocUnsafe(Math.min(limit, expected === 0 ? CHUNK : expected + 1))
  let size = 0
  while (size < limit) {
    if (size === bytes.length) bytes = Buffer.concat([bytes], Math.min(limit, size * 2))
    const read = readSync(file, bytes, size, bytes.length - size, null)
    if (read === 0) break
    size += read
  }
  return bytes.subarray(0, size)
}
