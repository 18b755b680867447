/**
 * The ballast is a file that reserves space on an audit log's disk. When the disk fills up, the file shrinks piece by
 * piece, so that audit entries can still be written while the operator frees space.
 *
 * The ballast releases only as much space as an entry needs. If it released everything at once, another process that is
 * filling the disk could take the whole reserve.
 *
 * The ballast must not fill the disk itself. A ballast of N bytes grows only if another N bytes would remain free.
 *
 * An existing file at the ballast's path is modified only if it is a regular file owned by this user.
 */
import { closeSync, constants, ftruncateSync, lstatSync, openSync, rmSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { join } from 'node:path'

/** The name of the file that reserves disk space for audit logs. No audit log may use this name. */
export const BALLAST_NAME = '.plenum-audit-reserve'

/** The number of bytes reserved or released in one step. */
export const BALLAST_PIECE: number = 256 * 1024

export interface BallastFile {
  /**
   * Returns the disk space that the file uses, in bytes.
   * @throws if the path holds something that is unsafe to modify, such as a link or another user's file.
   */
  size(): number
  /** Grows the file by `bytes`. */
  append(bytes: number): Promise<void>
  /** Syncs the file to disk. */
  flush(): Promise<void>
  truncate(size: number): void
  remove(): void
}

export interface Ballast {
  /** Returns the number of bytes currently reserved. */
  held(): number
  /** Frees `BALLAST_PIECE` bytes of the reserved space. Returns false if nothing is left to free. */
  release(): boolean
  /**
   * Grows the ballast to its full size if `free`, the free disk space in bytes, is sufficient. Returns true only if the
   * ballast reached its full size during this call.
   */
  grow(free: number): Promise<boolean>
  /** Stops growing, without deleting the file. */
  close(): void
  remove(): void
}

/** Creates a ballast that reserves `bytes`, rounded down to whole pieces. */
export function createBallast(file: BallastFile, bytes: number): Ballast {
  const wanted = bytes - (bytes % BALLAST_PIECE)
  let growing = false
  let closed = false
  const mayGrow = (): boolean => growing && !closed

  async function take(): Promise<boolean> {
    while (mayGrow() && file.size() < wanted) await file.append(BALLAST_PIECE)
    if (mayGrow()) await file.flush()
    return mayGrow()
  }

  return {
    held: () => file.size(),
    release() {
      // The disk is full, so stop any growth in progress.
      growing = false
      const size = file.size()
      if (size === 0) return false
      file.truncate(Math.max(0, size - BALLAST_PIECE))
      return true
    },
    async grow(free) {
      const missing = wanted - file.size()
      // The file is larger than the configured size, so shrink it.
      if (missing < 0) file.truncate(wanted)
      if (growing || closed || missing <= 0 || free < missing + bytes) return false
      growing = true
      try {
        return await take()
      } finally {
        growing = false
      }
    },
    close() {
      closed = true
    },
    remove() {
      closed = true
      file.remove()
    },
  }
}

/** Do not follow symlinks: a link at the ballast's path would cause another file to be truncated. */
const FLAGS = constants.O_WRONLY | constants.O_NOFOLLOW
const UNIT = 512

/**
 * Returns the file that reserves disk space in `folder`. Its content comes from `random`, so that the file system
 * cannot compress it.
 */
export function ballastFile(folder: string, random: (bytes: number) => Buffer): BallastFile {
  const path = join(folder, BALLAST_NAME)

  /**
   * Returns the file's disk usage in bytes, or undefined if the file does not exist. Counts the allocated blocks,
   * because the length of a sparse file overstates its disk usage.
   */
  function taken(): number | undefined {
    const found = lstatSync(path, { throwIfNoEntry: false })
    if (found === undefined) return undefined
    const user = process.getuid?.()
    // Reject a file that has a second hard link. It might be a log under another name, and must not be truncated.
    if (!found.isFile() || found.nlink > 1 || (user !== undefined && found.uid !== user))
      throw new Error(
        `${path} must be a regular file owned by this user, with no other hard links: remove what is at that path`,
      )
    return Math.min(found.size, found.blocks * UNIT)
  }

  return {
    size: () => taken() ?? 0,
    async append(bytes) {
      const file = await open(path, FLAGS | constants.O_CREAT | constants.O_APPEND, 0o600)
      try {
        await file.writeFile(random(bytes))
      } finally {
        await file.close()
      }
    },
    async flush() {
      const file = await open(path, FLAGS)
      try {
        await file.datasync()
      } finally {
        await file.close()
      }
    },
    truncate(size) {
      const descriptor = openSync(path, FLAGS)
      try {
        ftruncateSync(descriptor, size)
      } finally {
        closeSync(descriptor)
      }
    },
    remove() {
      if (taken() !== undefined) rmSync(path)
    },
  }
}
