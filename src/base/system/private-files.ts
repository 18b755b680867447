/** Creates folders with mode 0700 and files with mode 0600, regardless of the umask. */
import { chmodSync, existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { flush } from './flush.ts'
import { writeAtomically } from './atomic-write.ts'

export function makePrivateFolder(path: string): void {
  mkdirSync(path, { recursive: true, mode: 0o700 })
  chmodSync(path, 0o700)
}

/**
 * Writes a file atomically. If the file already has this content, only its mode is updated. Pass a more permissive
 * `mode` only for files inside a private folder.
 * @throws {CommandError}
 */
export function writePrivateFile(path: string, text: string, mode = 0o600): void {
  writeAtomically(path, (temporary) => {
    if (existsSync(path) && readFileSync(path, 'utf8') === text) {
      chmodSync(path, mode)
      return
    }
    writeFileSync(temporary, text, { mode: 0o600 })
    chmodSync(temporary, mode)
    renameSync(temporary, path)
  })
}

/** Writes a file atomically and flushes it to disk, so that it survives a power failure. @throws {CommandError} */
export function writeDurably(path: string, content: Buffer | string): void {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
  writeAtomically(path, (temporary) => {
    writeFileSync(temporary, content, { mode: 0o600, flush: true })
    renameSync(temporary, path)
  })
  flush(dirname(path), 'folder')
}
