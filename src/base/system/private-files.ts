/** Makes folders with mode 0700 and files with mode 0600, whatever the umask is. */
import { chmodSync, existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { flush } from './flush.ts'
import { writeWhole } from './whole-files.ts'

export function makePrivateFolder(path: string): void {
  mkdirSync(path, { recursive: true, mode: 0o700 })
  chmodSync(path, 0o700)
}

/**
 * Writes the file whole or not at all. Does not touch its content if it holds this text already. A wider `mode` is only
 * for files below a private folder. @throws {CommandError}
 */
export function writePrivateFile(path: string, text: string, mode = 0o600): void {
  writeWhole(path, (beside) => {
    if (existsSync(path) && readFileSync(path, 'utf8') === text) {
      chmodSync(path, mode)
      return
    }
    writeFileSync(beside, text, { mode: 0o600 })
    chmodSync(beside, mode)
    renameSync(beside, path)
  })
}

/** Writes the file whole and waits for the disk, so that a power cut cannot undo it. @throws {CommandError} */
export function writeDurably(path: string, content: Buffer | string): void {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
  writeWhole(path, (beside) => {
    writeFileSync(beside, content, { mode: 0o600, flush: true })
    renameSync(beside, path)
  })
  flush(dirname(path), 'folder')
}
