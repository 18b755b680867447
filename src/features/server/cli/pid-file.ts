/**
 * Writes the PID file specified by `pid_file` in the configuration. As in Vault, it contains the process ID without a
 * trailing newline.
 *
 * Invariants:
 * - An existing file is replaced rather than written to. So unlike Vault, the server never follows a symlink that
 *   someone planted at that path.
 * - The file is not removed if another server has since overwritten it.
 */
import { existsSync, lstatSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { CommandError } from '../../../base/findings/failure.ts'
import { writeAtomically } from '../../../base/system/atomic-write.ts'

export interface PidFile {
  readonly path: string
  /**
   * Removes the PID file, unless it no longer exists or now belongs to another process.
   * @throws the system error if removal fails
   */
  remove(): void
}

/**
 * Writes the PID file with mode 0644, subject to the umask. Call this only after the server has opened its store and
 * bound its addresses. Otherwise a second server that fails to start would overwrite the first server's file.
 * @throws {CommandError} 'server-pid-file' if the folder does not exist, or 'file-unwritable'
 */
export function writePidFile(path: string, pid: number): PidFile {
  const folder = dirname(path)
  if (!existsSync(folder)) {
    throw new CommandError('server-pid-file', `cannot write pid_file ${path}: folder ${folder} does not exist`, {
      hint: "create the folder and make it writable by the server's user (systemd: RuntimeDirectory=), or change pid_file",
    })
  }
  const text = String(pid)
  writeAtomically(path, (tempFile) => {
    // A killed server with the same process ID may have left this temporary file behind.
    rmSync(tempFile, { force: true })
    writeFileSync(tempFile, text, { mode: 0o644, flag: 'wx' })
    renameSync(tempFile, path)
  })
  return {
    path,
    remove() {
      const found = lstatSync(path, { throwIfNoEntry: false })
      if (found?.isFile() === true && readFileSync(path, 'utf8') === text) rmSync(path, { force: true })
    },
  }
}
