/**
 * Everything that a store on disk holds at one moment, for whoever looks at it or copies it: also while another process has
 * it open.
 *
 * Invariant: the store is as it was, and nobody is kept out meanwhile. Where nobody has it open its file is read, and
 * checked on the way; else LMDB reads beside the one that writes, and shows the state of one commit.
 */
import { openDatabase } from './database.ts'
import { isInUse, readStoreFolder, unreadable } from './folder.ts'
import { freezeDatabase } from './frozen.ts'
import type { StoredEntry } from './physical.ts'

/** In order. Empty where there is no store, or nothing was written to it. @throws {StoreError} */
export async function readStored(folder: string): Promise<readonly StoredEntry[]> {
  if (isInUse(folder)) return readBeside(folder)
  const entries: StoredEntry[] = []
  try {
    readStoreFolder(folder, (key, value) => entries.push({ key: key.toString('utf8'), value }))
    return entries
  } catch (error) {
    // Opened meanwhile: it changed while it was read, and what looks like damage is none.
    if (isInUse(folder)) return readBeside(folder)
    throw error
  }
}

async function readBeside(folder: string): Promise<readonly StoredEntry[]> {
  const database = openBeside(folder)
  const frozen = freezeDatabase(database, folder, () => undefined)
  try {
    return [...frozen.batches()].flat()
  } finally {
    frozen.close()
    await database.close()
  }
}

function openBeside(folder: string): ReturnType<typeof openDatabase> {
  try {
    return openDatabase(folder, { readOnly: true })
  } catch (error) {
    throw unreadable(folder, error)
  }
}
