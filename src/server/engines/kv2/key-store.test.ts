/** Tests listing a folder in pages. */
import { expect, it, vi } from 'vitest'
import { createMemoryStorage } from '../../storage/index.ts'
import { KeyStore } from './key-store.ts'
import { addVersion } from './versions.ts'

async function storeWith(...paths) {
  const storage = createMemoryStorage()
  const keys = new KeyStore(storage)
  const config = { maxVersions: 0, casRequired: false, deleteVersionAfter: 0 }
  const write = (path) => keys.change(path, addVersion(keys.find(path)?.meta, config, 1), '{}')
  for (const path of paths) await write(path)
  return { keys, write, listings: vi.spyOn(storage, 'pieces') }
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
