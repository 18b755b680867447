/** Tells without reading them whether files have changed: their stamp is then another one. */
import { statSync } from 'node:fs'
import { resolve } from 'node:path'

export function stampOf(folder: string, files: readonly string[]): string {
  return files.map((file) => statSync(resolve(folder, file), { throwIfNoEntry: false })?.mtimeMs).join(' ')
}

/** The stamp of files that this process has read. If one may have changed after that, it is a stamp that never fits. */
export function stampAsRead(folder: string, files: readonly string[]): string {
  const stamp = stampOf(folder, files)
  return stamp.split(' ').every((time) => Number(time) < performance.timeOrigin) ? stamp : 'unknown'
}
