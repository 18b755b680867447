import { statSync } from 'node:fs'

/**
 * Returns an ID that a folder keeps when it is moved within its file system, and that no copy of it has. A new folder
 * can reuse the inode of a deleted one, so there is no ID on a file system that records no creation time.
 */
export function folderIdOf(folder: string): string | undefined {
  const found = statSync(folder, { bigint: true, throwIfNoEntry: false })
  if (found === undefined || found.birthtimeNs <= 0n) return undefined
  return [found.dev, found.ino, found.birthtimeNs, found.uid].join(':')
}
