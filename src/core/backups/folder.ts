/**
 * Stores backups in a local folder. Writes are flushed, so that a new backup is safely on disk before older backups are
 * removed.
 */
import { readdir, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { requireUnix } from '../../base/system/platform.ts'
import { writeDurably } from '../../base/system/private-files.ts'
import { FileLimitError, readStoredFile } from '../../base/text/index.ts'
import { BackupError } from './errors.ts'
import type { Destination } from './destination.ts'

export function folderDestination(folder: string): Destination {
  const fail = (error: NodeJS.ErrnoException): never => {
    throw new BackupError('backup-place', `${folder}: ${error.message}`, error)
  }
  const unlessAbsent = (error: NodeJS.ErrnoException): undefined => (error.code === 'ENOENT' ? undefined : fail(error))
  const write: Destination['write'] = async (name, bytes) => {
    requireUnix('writing to a backup folder')
    writeDurably(join(folder, name), bytes)
  }
  const read: Destination['read'] = async (name, maxBytes) => readStoredFile(join(folder, name), maxBytes)
  return {
    address: folder,
    async list(prefix) {
      const sizes = new Map<string, number>()
      for (const name of (await readdir(folder).catch(unlessAbsent)) ?? []) {
        const found = name.startsWith(prefix) ? await stat(join(folder, name)).catch(unlessAbsent) : undefined
        if (found?.isFile() === true) sizes.set(name, found.size)
      }
      return sizes
    },
    read: (name, maxBytes) =>
      read(name, maxBytes).catch((error: NodeJS.ErrnoException) =>
        error instanceof FileLimitError && error.code === 'file-too-large' ? 'too-large' : unlessAbsent(error),
      ),
    write: (name, bytes) => write(name, bytes).catch(fail),
    remove: (name) => rm(join(folder, name), { force: true }).then(() => 'deleted' as const, fail),
  }
}
