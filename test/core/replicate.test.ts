import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { readOriginal, replicate } from '../../src/features/upgrade/compose/replicate.ts'
import { readSavedKeys } from '../../src/features/adopt/clone/dotenv-keys.ts'
import { startTestServer } from '../../src/api/testing.ts'
import { sensitive, staticToken, VaultClient } from '../../src/vault/index.ts'
import { destroySecretVersions } from '../../src/vault/kv2.ts'
import { kvMount } from '../../src/vault/kv2-mount.ts'

let server
let client
let kv

beforeAll(async () => {
  server = await startTestServer({ audit: false })
  client = new VaultClient({ address: server.address, tokens: staticToken(server.rootToken) })
  kv = {
    ...kvMount(client, 'secret'),
    destroyVersions: (path, versions) => destroySecretVersions(client, 'secret', path, versions),
  }
})
afterAll(async () => {
  await client.close()
  await server.close()
})

async function stored(path: string, count: number, deleted: number) {
  await kv.putSettings(path, { maxVersions: 3 })
  for (let cas = 0; cas < count; cas += 1) await kv.putData(path, sensitive({ value: `${path} ${cas + 1}` }), cas)
  await kv.putMarks(path, { 'plenum-version': String(count), ticket: 'Q-1' })
  await kv.deleteVersions(path, [deleted])
  return readOriginal(kv, path)
}

async function contentOf(path: string) {
  const { version, isLive, marks, settings, values } = await readOriginal(kv, path)
  return { version, isLive, marks, settings, values: [...values].map(([number, data]) => [number, data.reveal()]) }
}

it.each([4, 5])('resumes after any write, and keeps the numbers when version %i of 5 is deleted', async (deleted) => {
  const original = await stored(`from-${deleted}`, 5, deleted)
  for (let limit = 0; limit < 9; limit += 1) {
    const path = `to-${deleted}-${limit}`
    let writes = 0
    const failing = { ...kv }
    for (const name of ['putSettings', 'putData', 'putMarks', 'destroyVersions'])
      failing[name] = (...args) => (writes++ === limit ? Promise.reject(new Error('killed')) : kv[name](...args))
    await expect(replicate(failing, { ...original, path })).rejects.toThrow('killed')
    expect(await replicate(kv, { ...original, path })).toBe(true)
    await kv.undeleteVersion(path, deleted)
    expect(await contentOf(path)).toEqual(await contentOf(original.path))
  }
})

it('leaves a target alone that has its own history', async () => {
  const [original] = await Promise.all([stored('theirs', 3, 1), stored('ours', 2, 1)])
  const before = await contentOf('ours')
  expect(await replicate(kv, { ...original, path: 'ours' })).toBe(false)
  expect(await contentOf('ours')).toEqual(before)
})

it('reads the stored sample of the keys from .env', async () => {
  const sample = readFileSync(new URL('../older-hubs/dotenv-keys-1/record.json', import.meta.url), 'utf8')
  await kv.putData('plenum/quay/dotenv-keys', sensitive(JSON.parse(sample)), 0)
  const hub = { name: 'quay', vault: { mount: 'secret' } }
  expect(await readSavedKeys({ hub, client })).toEqual({ AIRFLOW__CORE__FERNET_KEY: 'made-up' })
})
