import { afterEach, describe, expect, it } from 'vitest'
import { sensitive } from '../base/sensitive/index.ts'
import { VaultClient } from './client.ts'
import { Cluster } from './cluster.ts'
import {
  ABSENT,
  type Answer,
  type Asked,
  type FakeVault,
  failure,
  refused,
  startFakeVault,
} from './fake-vault.helper.ts'
import { listPlainSecrets, readPlainSecret } from './kv1.ts'
import { listSecrets, readSecretVersions } from './kv2.ts'
import { writeSecret } from './kv2-mount.ts'
import { noToken } from './token-providers.ts'

let fake: FakeVault

async function clientWith(respond: (asked: Asked) => Answer) {
  fake = await startFakeVault(respond)
  return fake.connect()
}

afterEach(() => fake.close())

const found = (data: unknown): Answer => ({ status: 200, json: { data } })
const T = '2026-01-31T12:00:00Z'
const AT = Date.parse(T)

describe('a write whose response was lost when the active node failed', () => {
  const version = (value: string) =>
    found({ data: { value }, metadata: { version: 1, created_time: T, custom_metadata: null } })
  const write = async (there: Answer): Promise<unknown> => {
    const responses = [
      refused(500, 'local node not active but active cluster node not found'),
      refused(400, 'check-and-set parameter did not match the current version'),
    ]
    const client = await clientWith(({ method }) => (method === 'GET' ? there : (responses.shift() ?? ABSENT)))
    return writeSecret(client, 'kv', 'a', sensitive({ value: 'ours' }), 0)
  }

  it('succeeds if its value is stored, and is a check-and-set mismatch if another value is', async () => {
    expect(await write(version('ours'))).toEqual({ version: 1 })
    await fake.close()
    expect((await failure(write(version('theirs')))).code).toBe('vault-cas-mismatch')
  })
})

describe('a write that failed and changed nothing', () => {
  const write = async (options: { cluster?: Cluster }): Promise<{ written: unknown; writes: number }> => {
    let writes = 0
    fake = await startFakeVault(({ method }) => {
      if (method === 'GET') return ABSENT
      writes += 1
      return writes === 1 ? refused(500, 'broken') : found({ version: 1 })
    })
    const client = new VaultClient({ address: fake.address, tokens: noToken, maxRetries: 1, ...options })
    try {
      const written = await writeSecret(client, 'kv', 'a', sensitive({ value: 'x' }), 0).catch(
        (error: unknown) => error,
      )
      return { written, writes }
    } finally {
      await client.close()
    }
  }

  it('is retried if the client has a `cluster`, and is an error otherwise', async () => {
    expect(await write({})).toMatchObject({ written: { effect: 'unknown' }, writes: 1 })
    await fake.close()
    expect(await write({ cluster: new Cluster() })).toEqual({ written: { version: 1 }, writes: 2 })
  })
})

describe('KV version 1', () => {
  it('returns the data unchanged, wrapped as a sensitive value', async () => {
    const client = await clientWith(() => found({ data: { nested: 1 }, ttl: '1h' }))
    const read = await readPlainSecret(client, 'kv', 'a b/c')
    expect(fake.asked[0]?.url).toBe('/v1/kv/a%20b/c')
    expect(String(read)).toBe('[sensitive]')
    expect(read?.reveal()).toEqual({ data: { nested: 1 }, ttl: '1h' })
  })

  it('returns undefined for a missing secret, and throws if permission is denied', async () => {
    const client = await clientWith(({ url }) =>
      url.includes('none') ? ABSENT : { status: 403, json: { errors: [] } },
    )
    expect(await readPlainSecret(client, 'kv', 'none')).toBeUndefined()
    expect((await failure(readPlainSecret(client, 'kv', 'x'))).code).toBe('vault-denied')
  })

  it('lists a folder and the mount itself', async () => {
    const client = await clientWith(({ url }) => (url.includes('/empty') ? ABSENT : found({ keys: ['a', 'a/'] })))
    expect(await listPlainSecrets(client, 'kv', '')).toEqual(['a', 'a/'])
    expect(await listPlainSecrets(client, 'kv', 'f/')).toEqual(['a', 'a/'])
    expect(await listPlainSecrets(client, 'kv', 'empty')).toEqual([])
    expect(fake.asked.map(({ url }) => url)).toEqual([
      '/v1/kv?list=true',
      '/v1/kv/f?list=true',
      '/v1/kv/empty?list=true',
    ])
  })

  it.each(['../x', '', 'a//b', 'a/b/'])('rejects a list that contains the invalid child name %j', async (key) => {
    const client = await clientWith(() => found({ keys: ['fine', key] }))
    expect((await failure(listPlainSecrets(client, 'kv', 'f'))).code).toBe('vault-malformed-answer')
    expect((await failure(listSecrets(client, 'kv', 'f'))).code).toBe('vault-malformed-answer')
  })
})

describe('versions of a KV version 2 secret', () => {
  const record = (versions: unknown) =>
    found({ current_version: 11, updated_time: T, custom_metadata: { owner: 'a' }, versions })
  const standing = { created_time: T, deletion_time: '', destroyed: false }

  it('are sorted oldest first, numerically', async () => {
    const client = await clientWith(() =>
      record({ 10: { ...standing, deletion_time: T }, 2: standing, 11: { ...standing, destroyed: true } }),
    )
    expect(await readSecretVersions(client, 'kv', 'x')).toEqual({
      currentVersion: 11,
      updatedAt: AT,
      customMetadata: { owner: 'a' },
      versions: [
        { version: 2, createdAt: AT, deletedAt: undefined, destroyed: false },
        { version: 10, createdAt: AT, deletedAt: AT, destroyed: false },
        { version: 11, createdAt: AT, deletedAt: undefined, destroyed: true },
      ],
    })
  })

  it('are empty if metadata was written before any data', async () => {
    const client = await clientWith(() => record({}))
    expect((await readSecretVersions(client, 'kv', 'x'))?.versions).toEqual([])
  })

  it('are undefined if the secret does not exist', async () => {
    const client = await clientWith(() => ABSENT)
    expect(await readSecretVersions(client, 'kv', 'x')).toBeUndefined()
  })

  it.each([[{ one: standing }], [{ 0: standing }], [undefined], [{ 1: { ...standing, destroyed: 'no' } }]])(
    'cause an error if they are malformed: %j',
    async (versions) => {
      const client = await clientWith(() => record(versions))
      expect((await failure(readSecretVersions(client, 'kv', 'x'))).code).toBe('vault-malformed-answer')
    },
  )
})
