/** Detects changes to files without reading them, by comparing a stamp built from their modification times. */
import { statSync } from 'node:fs'
import { resolve } from 'node:path'

export function stampOf(folder: string, files: readonly string[]): string {
  return files.map((file) => statSync(resolve(folder, file), { throwIfNoEntry: false })?.mtimeMs).join(' ')
}

/**
 * Returns the stamp of files that this process has read. If a file was modified after the process started, returns a
 * stamp that never matches.
 */
export function stampAsRead(folder: string, files: readonly string[]): string {
  const stamp = stampOf(folder, files)
  return stamp.split(' ').every((time) => Number(time) < performance.timeOrigin) ? stamp : 'unknown'
}
