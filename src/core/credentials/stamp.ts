/** Detects changes to files without reading them, by comparing a stamp built from their modification times. */
import { statSync } from 'node:fs'
import { resolve } from 'node:path'

export function stampOf(folder: string, files: readonly string[]): string {
  return files.map((file) => statSync(resolve(folder, file), { throwIfNoEntry: false })?.mtimeMs).join(' ')
}

/**
 * Like `stampOf`, for files that this process has already read. Returns `unknown` if a file changed after the process
 * started, because the process may have read the old contents. `unknown` never equals a result of `stampOf`.
 */
export function stampAsRead(folder: string, files: readonly string[]): string {
  const stamp = stampOf(folder, files)
  return stamp.split(' ').every((time) => Number(time) < performance.timeOrigin) ? stamp : 'unknown'
}
