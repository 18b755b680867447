/** Writes files that users own and edit, such as plenum.yaml, reports, `.env` and compose files. */
import { chmodSync, chownSync, existsSync, realpathSync, renameSync, statSync, writeFileSync } from 'node:fs'
import { writeAtomically } from './atomic-write.ts'

/**
 * Writes a file atomically. An existing file keeps its mode and owner, and a symlink is preserved by writing to its
 * target.
 * @throws {CommandError}
 */
export function writePublicFile(path: string, content: string | Uint8Array, newMode = 0o666): void {
  const target = existsSync(path) ? realpathSync(path) : path
  const write = (temporary: string): void => {
    const before = existsSync(target) ? statSync(target) : undefined
    // Give the temporary file the mode of the file that it replaces. Otherwise, additional users might briefly be able
    // to read the content.
    writeFileSync(temporary, content, { mode: (before?.mode ?? newMode) & 0o777 })
    if (before !== undefined) {
      chmodSync(temporary, before.mode & 0o7777)
      if (process.getuid?.() === 0) chownSync(temporary, before.uid, before.gid)
    }
    renameSync(temporary, target)
  }
  writeAtomically(target, write, path)
}
