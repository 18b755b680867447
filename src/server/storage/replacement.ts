/**
 * Replaces the contents of an on-disk store. The new data is written to `replacement/` in the store's folder. Once the
 * new data is complete and synced, a single rename replaces `data.mdb`.
 *
 * Invariant: after a crash at any point, `data.mdb` has either the old or the new contents. Anything left in
 * `replacement/` is removed when the store is next opened. After closing the store, this process leaves `replacement/`
 * alone, because another process may be using it.
 */
import { renameSync } from 'node:fs'
import { join } from 'node:path'
import { flush } from '../../base/system/flush.ts'
import { encodeContentSum, entryDigest, EMPTY_CONTENT_SUM, withEntry } from './content-sum.ts'
import { openDatabase, prepare, readOrFailCorrupt, writeFailure, writeTransaction } from './database.ts'
import { storeReplacedError } from './errors.ts'
import { makePrivateFolder } from './files.ts'
import { removeReplacement, replacementOf, requireDiskSpace, unreadable } from './folder.ts'
import type { Replacement } from './physical.ts'

/**
 * Starts preparing a new data file for the store. `exchange` is called to install the file: it must close the store's
 * database, call `swap`, and then reopen the database.
 */
export function prepareReplacement(folder: string, exchange: (swap: () => void) => Promise<void>): Replacement {
  const place = replacementOf(folder)
  requireDiskSpace(folder, 0)
  const database = openNew()
  let isOpen = true
  let adding: Promise<unknown> = Promise.resolve()
  let installing: Promise<unknown> = Promise.resolve()
  let sum = EMPTY_CONTENT_SUM

  function openNew() {
    try {
      removeReplacement(folder)
      makePrivateFolder(place)
      return openDatabase(place)
    } catch (error) {
      throw unreadable(folder, error)
    }
  }

  async function close(): Promise<void> {
    if (!isOpen) return
    isOpen = false
    await Promise.allSettled([adding])
    await database.close()
  }

  async function discard(): Promise<void> {
    await Promise.allSettled([installing])
    if (!isOpen) return
    await close()
    removeReplacement(folder)
  }

  async function install(): Promise<void> {
    await close()
    try {
      const data = join(place, 'data.mdb')
      flush(data, 'file')
      await exchange(() => {
        renameSync(data, join(folder, 'data.mdb'))
        flush(folder, 'folder')
      })
    } finally {
      removeReplacement(folder)
    }
  }

  return {
    async add(entries) {
      if (!isOpen) throw storeReplacedError()
      const prepared = entries.map(({ key, value }) => prepare({ kind: 'put', key, value }))
      requireDiskSpace(
        folder,
        prepared.reduce((sum, { key, value }) => sum + key.length + (value?.length ?? 0), 0),
      )
      try {
        for (const { key, value } of prepared) {
          if (value !== undefined) sum = withEntry(sum, entryDigest(key, value))
        }
        adding = writeTransaction(database, prepared, encodeContentSum(sum))
        await adding
      } catch (error) {
        throw await writeFailure(error, folder)
      }
    },
    get: (key) => readOrFailCorrupt(place, () => database.get(Buffer.from(key))),
    async install() {
      if (!isOpen) throw storeReplacedError()
      const done = install()
      installing = done
      await done
    },
    discard,
  }
}
