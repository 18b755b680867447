/** Keeps backups in a folder. A write waits for the disk, because older backups are removed next. */
import { readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { writeDurably } from '../../base/system/private-files.ts'
import { BackupError } from '../../core/backups/errors.ts'
import type { Destination } from './model/destination.ts'

export function folderPlace(folder: string): Destination {
  const fail = (error: NodeJS.ErrnoException): never => {
    throw new BackupError('backup-place', `${folder}: ${error.message}`, error)
  }
  const unlessAbsent = (error: NodeJS.ErrnoException): undefined => (error.code === 'ENOENT' ? undefined : fail(error))
  const write: Destination['write'] = async (name, bytes) => writeDurably(join(folder, name), bytes)
  return {
    address: folder,
    list: async (prefix) => ((await readdir(folder).catch(unlessAbsent)) ?? []).filter((one) => one.startsWith(prefix)),
    read: (name) => readFile(join(folder, name)).catch(unlessAbsent),
    write: (name, bytes) => write(name, bytes).catch(fail),
    remove: (name) => rm(join(folder, name), { force: true }).catch(fail),
  }
}
