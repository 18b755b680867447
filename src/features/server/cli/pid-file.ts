/**
 * Writes the file that `pid_file` in the configuration names: the id of the server's process without a newline, as
 * Vault writes it.
 *
 * Invariants:
 * - An existing file is replaced and never written into. So a link that somebody put into a shared folder has no effect
 *   (Vault follows it).
 * - A file that another server has written since is not removed.
 */
import { existsSync, lstatSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { CommandError } from '../../../base/findings/failure.ts'
import { writeWhole } from '../../../base/system/whole-files.ts'

export interface PidFile {
  readonly path: string
  /**
   * Removes the file, unless it is gone or belongs to another process by now. @throws the system's error if that fails
   */
  remove(): void
}

/**
 * Call this only when the server has its store and its addresses: a second server that does not get them must leave the
 * file of the first one alone. The mode is 0644, minus the umask.
 * @throws {CommandError} 'server-pid-file' if there is no such folder, 'file-unwritable'
 */
export function writePidFile(path: string, pid: number): PidFile {
  const folder = dirname(path)
  if (!existsSync(folder)) {
    throw new CommandError('server-pid-file', `pid_file ${path}: there is no folder ${folder}`, {
      hint: 'make the folder for the user that the server runs as (systemd: RuntimeDirectory=), or name another file',
    })
  }
  const text = String(pid)
  writeWhole(path, (beside) => {
    // A server with the same process id may have left this file when it was killed.
    rmSync(beside, { force: true })
    writeFileSync(beside, text, { mode: 0o644, flag: 'wx' })
    renameSync(beside, path)
  })
  return {
    path,
    remove() {
      const found = lstatSync(path, { throwIfNoEntry: false })
      if (found?.isFile() === true && readFileSync(path, 'utf8') === text) rmSync(path, { force: true })
    },
  }
}
