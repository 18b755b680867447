/** Tests paginated lists and recursive lists ("scans") of KV mounts, which OpenBao supports and Vault does not. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { openTarget, type RawAnswer, type Target } from '../support/target.helper.ts'
import { listSecretVersions } from '../../src/vault/index.ts'

let vault: Target
let v1: string
let v2: string
const PATHS = ['a', 'a-b', 'a/c/d', 'a/e', 'b']

beforeAll(async () => {
  vault = await openTarget()
  v1 = vault.unique('listing-v1')
  v2 = vault.unique('listing-v2')
  await vault.request('POST', `sys/mounts/${v1}`, { body: { type: 'kv', options: { version: '1' } } })
  await vault.request('POST', `sys/mounts/${v2}`, { body: { type: 'kv', options: { version: '2' } } })
  for (const path of PATHS) {
    await vault.request('POST', `${v1}/${path}`, { body: { k: 'v' } })
    await vault.request('POST', `${v2}/data/${path}`, { body: { data: { k: 'v' } } })
  }
})
afterAll(async () => {
  for (const mount of [v1, v2]) await vault.request('DELETE', `sys/mounts/${mount}`)
  await vault.close()
})

async function tokenWith(policy: string): Promise<string> {
  const name = vault.unique(`listing-${Math.random().toString(36).slice(2)}`)
  const written = await vault.request('POST', `sys/policies/acl/${name}`, { body: { policy } })
  expect(written.status).toBe(204)
  const made = await vault.request('POST', 'auth/token/create', { body: { policies: [name], ttl: '10m' } })
  return (made.json['auth'] as unknown as { client_token: string }).client_token
}
const get = (path: string, token?: string): Promise<RawAnswer> =>
  vault.request('GET', path, token === undefined ? {} : { token })
/** Returns the keys in the response, or the status if it is not 200. */
async function keys(path: string, token?: string): Promise<unknown> {
  const { status, json } = await get(path, token)
  return status === 200 ? (json['data'] as unknown as { keys: unknown }).keys : status
}

describe('a paginated list', () => {
  it('starts after the given name and returns at most `limit` keys', async () => {
    // OpenBao 2.5.5 paginates only KV version 2, and does not accept `limit=max` without a pagination limit.
    for (const folder of vault.embedded ? [v1, `${v2}/metadata`] : [`${v2}/metadata`]) {
      const list = `${folder}?list=true`
      expect(await keys(`${list}&limit=2`)).toEqual(['a', 'a-b'])
      expect(await keys(`${list}&after=a-b&limit=2`)).toEqual(['a/', 'b'])
      expect(await keys(`${list}&after=aa`)).toEqual(['b'])
      expect(await keys(`${list}&after=b`)).toBe(404)
      for (const limit of vault.embedded ? ['0', '-1', 'max'] : ['0', '-1']) {
        expect(await keys(`${list}&limit=${limit}`)).toEqual(['a', 'a-b', 'a/', 'b'])
      }
      expect(await keys(`${list}&limit=x`)).toBe(400)
    }
  })

  it('S31: cannot exceed the policy’s pagination_limit', async () => {
    const token = await tokenWith(`path "${v2}/metadata/*" { capabilities = ["list"] pagination_limit = 2 }`)
    const list = `${v2}/metadata?list=true`
    expect(await keys(list, token)).toEqual(['a', 'a-b'])
    expect(await keys(`${list}&limit=1`, token)).toEqual(['a'])
    expect(await keys(`${list}&after=a-b&limit=2`, token)).toEqual(['a/', 'b'])
    expect(await keys(`${list}&limit=3`, token)).toBe(403)
    if (!vault.embedded) return
    for (const limit of ['0', 'max']) expect(await keys(`${list}&limit=${limit}`, token)).toEqual(['a', 'a-b'])
    for (const limit of ['-1', 'x', '2&limit=9']) expect(await keys(`${list}&limit=${limit}`, token)).toBe(403)
  })
})

describe('a detailed list', () => {
  it("includes each key's metadata, and has its own path for policies", async () => {
    const answer = await get(`${v2}/detailed-metadata/a?list=true`)
    expect(answer.json['data']).toMatchObject({
      keys: ['c/', 'e'],
      key_info: { e: { current_version: 1, versions: { 1: { destroyed: false } } } },
    })
    const token = await tokenWith(`path "${v2}/metadata/*" { capabilities = ["list"] }`)
    expect(await keys(`${v2}/detailed-metadata?list=true`, token)).toBe(403)
    expect(await keys(`${v2}/detailed-metadata/none?list=true`)).toBe(404)
  })
})

describe('a scan', () => {
  it('returns every key in the tree', async () => {
    for (const folder of [v1, `${v2}/metadata`]) {
      const all = (await keys(`${folder}?scan=true`)) as string[]
      expect(all.toSorted()).toEqual(PATHS.toSorted())
      if (vault.embedded) expect(all).toEqual(PATHS)
      expect(new Set((await keys(`${folder}/a?scan=1`)) as string[])).toEqual(new Set(['c/d', 'e']))
      // OpenBao 2.5.5 responds with 200 and no keys.
      expect(await keys(`${folder}/none?scan=true`)).toBe(vault.embedded ? 404 : undefined)
    }
    expect(await keys(`${v2}/data?scan=true`)).toBe(405)
  })

  it('is rejected together with `list`, or with a value that is not a boolean', async () => {
    expect((await get(`${v1}?scan=true&list=true`)).status).toBe(400)
    expect((await get(`${v1}?scan=perhaps`)).status).toBe(400)
    expect((await get(`${v1}/a?scan=false`)).json['data']).toEqual({ k: 'v' })
  })

  it('needs its own capability: neither list nor read is enough', async () => {
    const lists = await tokenWith(`path "${v1}/*" { capabilities = ["list", "read"] }`)
    const scans = await tokenWith(`path "${v1}/*" { capabilities = ["scan"] }`)
    expect([await keys(`${v1}?scan=true`, lists), await keys(`${v1}?list=true`, scans)]).toEqual([403, 403])
    expect(((await keys(`${v1}?scan=true`, scans)) as string[]).toSorted()).toEqual(PATHS.toSorted())
  })

  it('S5: is refused on a denied folder even if a broader rule grants it', async () => {
    const token = await tokenWith(
      `path "${v1}/*" { capabilities = ["list", "scan"] } path "${v1}/a/*" { capabilities = ["deny"] }`,
    )
    // OpenBao 2.5.5 lets a list without the trailing slash bypass the deny rule (GHSA-xp3c-3jw3-4vcr).
    const lists = vault.embedded ? [`${v1}/a`, `${v1}/a/`, `${v1}//a`, `${v1}/a/c`] : []
    for (const path of lists) expect([path, await keys(`${path}?list=true`, token)]).toEqual([path, 403])
    for (const path of [`${v1}/a`, `${v1}/a/`, `${v1}/a/c`]) {
      expect([path, await keys(`${path}?scan=true`, token)]).toEqual([path, 403])
    }
  })

  it('S31: is paginated, and a page cannot exceed the policy’s pagination_limit', async ({ skip }) => {
    if (!vault.embedded) skip('OpenBao 2.5.5 gives the whole tree whatever is asked for')
    const token = await tokenWith(`path "${v1}/*" { capabilities = ["scan"] pagination_limit = 2 }`)
    const scan = `${v1}?scan=true`
    expect(await keys(scan, token)).toEqual(['a', 'a-b'])
    expect(await keys(`${scan}&after=a-b`, token)).toEqual(['a/c/d', 'a/e'])
    expect(await keys(`${scan}&after=a/e&limit=max`, token)).toEqual(['b'])
    expect(await keys(`${scan}&limit=3`, token)).toBe(403)
    expect(await keys(`${scan}&limit=3`)).toEqual(['a', 'a-b', 'a/c/d'])
  })
})

it('returns each secret of a detailed listing, wherever a page ends', async () => {
  const mount = vault.unique('listing-pages')
  const paths = ['a', 'a-b', 'a.b', 'a/c/d', 'a/e', 'a0', 'b &+', 'c/d', 'c-d/e', 'é'].map((name) => `f/${name}`)
  await vault.request('POST', `sys/mounts/${mount}`, { body: { type: 'kv', options: { version: '2' } } })
  const { client } = vault
  try {
    for (const path of paths)
      await client.request('POST', `${mount}/data/${encodeURI(path)}`, { body: { data: { k: 'v' } } })
    for (const pageSize of [1, 2, 3, 4, 100]) {
      const found = await listSecretVersions(client, mount, 'f', undefined, { pageSize })
      expect(new Set(found.keys()), `pages of ${pageSize}`).toEqual(new Set(paths))
    }
  } finally {
    await vault.request('DELETE', `sys/mounts/${mount}`)
  }
})
