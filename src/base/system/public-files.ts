/** Writes files that people keep and edit themselves: plenum.yaml, reports, `.env` and compose files. */
import { chmodSync, chownSync, existsSync, realpathSync, renameSync, statSync, writeFileSync } from 'node:fs'
import { writeWhole } from './whole-files.ts'

/**
 * Writes the file whole or not at all. An existing file keeps its mode and owner, and a link stays a link. @throws
 * {CommandError}
 */
export function writePublicFile(path: string, content: string | Uint8Array, newMode = 0o666): void {
  const target = existsSync(path) ? realpathSync(path) : path
  const write = (beside: string): void => {
    const before = existsSync(target) ? statSync(target) : undefined
    // The new file is never more readable than the one that it replaces, not even while it is written.
    writeFileSync(beside, content, { mode: (before?.mode ?? newMode) & 0o777 })
    if (before !== undefined) {
      chmodSync(beside, before.mode & 0o7777)
      if (process.getuid?.() === 0) chownSync(beside, before.uid, before.gid)
    }
    renameSync(beside, target)
  }
  writeWhole(target, write, path)
}
