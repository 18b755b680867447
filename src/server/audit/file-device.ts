/**
 * The file audit device: appends to one regular file.
 *
 * The file has the configured mode (0600 by default) regardless of the umask, and is never executable. A symlink, pipe
 * or device at the path is rejected. A symlink could point outside the folders in which the server allows logs.
 *
 * Before each batch of writes, the device checks whether the file was deleted, rotated or replaced. If so, it reopens
 * the path, and creates a new file if needed.
 *
 * Lines are not fsynced individually. As in Vault, the log survives a crash of the process but not of the host.
 */
import { closeSync, constants, fchmodSync, fstatSync, lstatSync, openSync, readSync, writeSync } from 'node:fs'
import { type AuditSink, AuditWriteError, createLineSink } from './line-sink.ts'
import { errorMessage } from '../../base/findings/coded-error.ts'

interface FileDeviceOptions {
  readonly path: string
  /** The file's permission bits (default 0600). Execute bits are ignored. 0 keeps the mode of an existing file. */
  readonly mode?: number | undefined
}

const DEFAULT_MODE = 0o600
const PERMISSION_BITS = 0o777
const READ_WRITE_BITS = 0o666

/**
 * `O_NONBLOCK` is needed because opening a pipe with no reader would hang the server. `O_RDWR` is needed to check
 * whether the file ends with a complete line.
 */
const FLAGS = constants.O_RDWR | constants.O_APPEND | constants.O_CREAT | constants.O_NOFOLLOW | constants.O_NONBLOCK

interface OpenFile {
  readonly descriptor: number
  /** The device and inode numbers identify the file, and reveal when another file has replaced it at the same path. */
  readonly device: bigint
  readonly inode: bigint
  readonly torn: boolean
}

/**
 * Creates a file device. The file is opened by `reopen` or by the first write.
 * @throws {AuditWriteError} if `mode` is invalid.
 */
export function createFileDevice({ path, mode = DEFAULT_MODE }: FileDeviceOptions): AuditSink {
  const name = `the audit log ${path}`
  if ((mode & ~PERMISSION_BITS) !== 0)
    throw new AuditWriteError(`invalid mode for ${name}: only permission bits are allowed`)
  let file: OpenFile | undefined
  /** Whether the file was opened since the last batch. */
  let fresh = false

  function reopen(): void {
    // Open the new file before closing the old one. If opening fails, the device keeps writing to the old file, unless
    // that file was moved or deleted.
    const next = openLog(path, name, mode & READ_WRITE_BITS)
    const last = file
    file = next
    fresh = true
    if (last !== undefined) closeSync(last.descriptor)
  }

  return createLineSink({
    name,
    begin() {
      if (file === undefined || !isAt(path, file)) reopen()
      if (!fresh || file === undefined) return 'same'
      fresh = false
      return file.torn ? 'torn' : 'whole'
    },
    take(bytes, offset) {
      if (file === undefined) throw new Error('the file is not open')
      return writeSync(file.descriptor, bytes, offset)
    },
    reopen,
    close() {
      const last = file
      file = undefined
      if (last !== undefined) closeSync(last.descriptor)
    },
  })
}

function isAt(path: string, { device, inode }: OpenFile): boolean {
  const found = lstatSync(path, { bigint: true, throwIfNoEntry: false })
  return found !== undefined && found.ino === inode && found.dev === device
}

function openLog(path: string, name: string, mode: number): OpenFile {
  let descriptor: number | undefined
  try {
    descriptor = openSync(path, FLAGS, mode === 0 ? DEFAULT_MODE : mode)
    const found = fstatSync(descriptor, { bigint: true })
    if (!found.isFile()) throw new Error('the path is not a regular file')
    if (mode !== 0) fchmodSync(descriptor, mode)
    const torn = found.size > 0n && lastByte(descriptor, found.size) !== 0x0a
    return { descriptor, device: found.dev, inode: found.ino, torn }
  } catch (cause) {
    if (descriptor !== undefined) closeSync(descriptor)
    throw new AuditWriteError(`cannot open ${name}: ${errorMessage(cause)}`, { cause })
  }
}

function lastByte(descriptor: number, size: bigint): number | undefined {
  const byte = Buffer.alloc(1)
  readSync(descriptor, byte, 0, 1, size - 1n)
  return byte[0]
}
