/** Tests listing a folder in pages, and reading the metadata of its keys. */
import { expect, it, vi } from 'vitest'
import { createMemoryStorage } from '../../storage/index.ts'
import { markKey } from './codec.ts'
import { KeyStore } from './key-store.ts'
import { addVersion } from './versions.ts'

async function storeWith(...paths) {
  const storage = createMemoryStorage()
  const keys = new KeyStore(storage)
  const config = { maxVersions: 0, casRequired: false, deleteVersionAfter: 0 }
  const write = (path, document = '{}') => keys.change(path, addVersion(keys.find(path)?.meta, config, 1), document)
  for (const path of paths) await write(path)
  return { storage, keys, write, listings: vi.spyOn(storage, 'pieces') }
}

it('reads the names once for all pages, even if a secret gets a new version', async () => {
  const { keys, write, listings } = await storeWith('a', 'b', 'c', 'd', 'e')
  expect(await keys.page('', { after: '', limit: 2 })).toEqual(['a', 'b'])
  await write('d')
  expect(await keys.page('', { after: 'b', limit: 2 })).toEqual(['c', 'd'])
  expect(await keys.page('', { after: 'd', limit: 2 })).toEqual(['e'])
  expect(listings).toHaveBeenCalledTimes(1)
})

it('sees a key that was created or removed between two pages', async () => {
  const { keys, write } = await storeWith('a', 'c', 'd', 'e')
  expect(await keys.page('', { after: '', limit: 1 })).toEqual(['a'])
  await write('b')
  expect(await keys.page('', { after: 'a', limit: 1 })).toEqual(['b'])
  await keys.remove('c', keys.find('c').meta)
  expect(await keys.page('', { after: 'b', limit: 1 })).toEqual(['d'])
})

it('does not continue with the names of another folder', async () => {
  const { keys } = await storeWith('x/a', 'x/b', 'y/a', 'y/c')
  expect(await keys.page('x/', { after: '', limit: 1 })).toEqual(['a'])
  expect(await keys.page('y/', { after: 'a', limit: 1 })).toEqual(['c'])
})

it('peeks past a full cache without adding to it, and still detects a lost record', async () => {
  const { storage, keys, write } = await storeWith('cold', 'damaged')
  const { meta } = keys.find('cold')
  // The cache holds 15 of these, so the two small secrets are evicted.
  for (let n = 0; n < 20; n += 1) await write(`large${n}`, JSON.stringify({ text: 'x'.repeat(512 * 1024) }))
  await storage.commit([{ kind: 'delete', key: markKey('damaged') }])
  const reads = vi.spyOn(storage, 'get')
  expect(keys.peek('large19').currentVersion).toBe(1)
  expect(reads).toHaveBeenCalledTimes(0)
  expect([keys.peek('cold'), keys.peek('cold')]).toEqual([meta, meta])
  expect(reads).toHaveBeenCalledTimes(4)
  expect(keys.peek('absent')).toBeUndefined()
  expect(() => keys.peek('damaged')).toThrow('inconsistent')
})
