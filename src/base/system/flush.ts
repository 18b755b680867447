import { closeSync, fsyncSync, openSync } from 'node:fs'

/** Waits until a file or folder is on the disk. A new or renamed file survives a crash only once its folder is flushed. */
export function flush(path: string, kind: 'file' | 'folder'): void {
  const descriptor = openSync(path, kind === 'file' ? 'r+' : 'r')
  try {
    fsyncSync(descriptor)
  } finally {
    closeSync(descriptor)
  }
}
