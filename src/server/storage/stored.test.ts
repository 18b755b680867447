import { mkdtempSync, readdirSync, readFileSync, rmSync, truncateSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { createMemoryStorage, openLmdbStorage, readStored } from './index.ts'

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'plenum-stored-'))
})
afterEach(() => rmSync(folder, { recursive: true, force: true }))

const filesOf = (): string[] => readdirSync(folder).map((name) => readFileSync(join(folder, name), 'base64'))

/** Creates a store with small values and a few that are large enough to need their own LMDB pages. */
async function makeStore(): Promise<Map<string, Buffer>> {
  const entries = Array.from({ length: 500 }, (_, n): [string, Buffer] => [
    `data/${n}/é`,
    Buffer.alloc(n % 50 === 0 ? 20_000 : 100, n),
  ])
  const storage = openLmdbStorage({ folder })
  await storage.commit(entries.map(([key, value]) => ({ kind: 'put', key, value })))
  await storage.commit([{ kind: 'delete', key: 'data/7/é' }])
  await storage.close()
  return new Map(entries.filter(([key]) => key !== 'data/7/é'))
}

it('returns every entry without modifying the files', async () => {
  const entries = await makeStore()
  const before = filesOf()
  const stored = await readStored(folder)
  expect(new Map(stored.map(({ key, value }) => [key, Buffer.from(value)]))).toEqual(entries)
  expect(filesOf()).toEqual(before)
  const memory = createMemoryStorage(stored)
  expect([memory.count(''), memory.get('data/50/é')?.length]).toEqual([499, 20_000])
})

it('returns nothing if no store exists, and does not create one', async () => {
  expect(await readStored(join(folder, 'none'))).toEqual([])
  expect(await readStored(folder)).toEqual([])
  expect(readdirSync(folder)).toEqual([])
})

it('rejects a damaged store with the same error as opening it', async () => {
  await makeStore()
  truncateSync(join(folder, 'data.mdb'), 40_000)
  await expect(readStored(folder)).rejects.toMatchObject({ code: 'store-corrupt' })
})
