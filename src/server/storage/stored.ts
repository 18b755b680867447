/**
 * Reads all entries of an on-disk store for inspection or copying, even while another process has it open.
 *
 * Invariant: the store is neither modified nor locked. If the store is not in use, the data file is read and validated
 * directly. Otherwise the store is opened read-only through LMDB, which gives a consistent view of one commit.
 */
import { openDatabase } from './database.ts'
import { isInUse, readStoreFolder, unreadable } from './folder.ts'
import { freezeDatabase } from './frozen.ts'
import type { StoredEntry } from './physical.ts'

/**
 * Returns all entries in key order, or an empty list if the store does not exist or has no data.
 * @throws {StoreError}
 */
export async function readStored(folder: string): Promise<readonly StoredEntry[]> {
  if (isInUse(folder)) return readWhileInUse(folder)
  const entries: StoredEntry[] = []
  try {
    readStoreFolder(folder, (key, value) => entries.push({ key: key.toString('utf8'), value }))
    return entries
  } catch (error) {
    // Another process may have opened the store during the read, and its writes can look like damage. In that case,
    // read the store again through LMDB.
    if (isInUse(folder)) return readWhileInUse(folder)
    throw error
  }
}

async function readWhileInUse(folder: string): Promise<readonly StoredEntry[]> {
  const database = openDatabaseReadOnly(folder)
  const frozen = freezeDatabase(database, folder, () => undefined)
  try {
    return [...frozen.batches()].flat()
  } finally {
    frozen.close()
    await database.close()
  }
}

function openDatabaseReadOnly(folder: string): ReturnType<typeof openDatabase> {
  try {
    return openDatabase(folder, { readOnly: true })
  } catch (error) {
    throw unreadable(folder, error)
  }
}
