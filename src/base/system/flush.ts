import { closeSync, fsyncSync, openSync } from 'node:fs'
import { requireUnix } from './platform.ts'

/**
 * Flushes a file or folder to disk. A new or renamed file is only crash-safe after its folder has also been flushed.
 */
export function flush(path: string, kind: 'file' | 'folder'): void {
  if (kind === 'folder') requireUnix('flushing a folder to disk')
  const descriptor = openSync(path, kind === 'file' ? 'r+' : 'r')
  try {
    fsyncSync(descriptor)
  } finally {
    closeSync(descriptor)
  }
}
