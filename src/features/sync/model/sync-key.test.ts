import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { sensitive, type Sensitive } from '../../../base/sensitive/index.ts'
import { startTestServer, type TestServer } from '../../../api/testing.ts'
import {
  deleteSecretVersion,
  readSecret,
  staticToken,
  VaultClient,
  writePolicy,
  writeSecret,
} from '../../../vault/index.ts'
import { syncKey } from './sync-key.ts'

let server: TestServer
beforeAll(async () => {
  server = await startTestServer()
})
afterAll(() => server.close())

interface Asking {
  readonly made?: number
  readonly isDryRun?: boolean
  readonly client?: VaultClient
  readonly whenMade?: () => void
}

function keyAt(path: string, asking: Asking = {}): Promise<Sensitive<Buffer> | undefined> {
  const { made = 1, isDryRun = false, client = server.client, whenMade = () => undefined } = asking
  const randomBytes = (size: number): Buffer => {
    whenMade()
    return Buffer.alloc(size, made)
  }
  return syncKey({ client, mount: 'secret', path, randomBytes }, isDryRun)
}

const bytes = (key: Sensitive<Buffer> | undefined): Buffer | undefined => key?.reveal()
/** Returns a client whose token has only these capabilities on the path. */
async function clientWith(capabilities: string, path: string): Promise<VaultClient> {
  const policy = path.replaceAll('/', '-')
  await writePolicy(server.client, policy, `path "secret/data/${path}" { capabilities = [${capabilities}] }`)
  const reply = await server.client.request('POST', 'auth/token/create', { body: { policies: [policy] } })
  const { auth } = reply.body as { auth: { client_token: string } }
  return new VaultClient({ address: server.address, tokens: staticToken(sensitive(auth.client_token)) })
}
const put = (path: string, data: Record<string, string>, cas = 0): Promise<unknown> =>
  writeSecret(server.client, 'secret', path, sensitive(data), cas)

describe('the sync key', () => {
  it('is created once, and only read after that', async () => {
    expect(bytes(await keyAt('plenum/a/sync'))).toEqual(Buffer.alloc(32, 1))
    expect(bytes(await keyAt('plenum/a/sync', { made: 2 }))).toEqual(Buffer.alloc(32, 1))
    expect(await readSecret(server.client, 'secret', 'plenum/a/sync')).toMatchObject({ version: 1 })
  })

  it('is not created by a dry run, which uses an existing key', async () => {
    expect(await keyAt('plenum/b/sync', { isDryRun: true })).toBeUndefined()
    expect(await readSecret(server.client, 'secret', 'plenum/b/sync')).toEqual({ kind: 'absent' })
    await keyAt('plenum/b/sync', { made: 3 })
    expect(bytes(await keyAt('plenum/b/sync', { isDryRun: true }))).toEqual(Buffer.alloc(32, 3))
  })

  it('is the same for instances that start at the same moment', async () => {
    const all = await Promise.all([4, 5, 6, 7].map((made) => keyAt('plenum/c/sync', { made })))
    const first = bytes(all[0])
    expect(first).toHaveLength(32)
    for (const key of all) expect(bytes(key)).toEqual(first)
  })

  it('can be created with only the create and read capabilities', async () => {
    const client = await clientWith('"create", "read"', 'plenum/d/sync')
    try {
      expect(bytes(await keyAt('plenum/d/sync', { client }))).toEqual(Buffer.alloc(32, 1))
      expect(bytes(await keyAt('plenum/d/sync', { client, made: 2 }))).toEqual(Buffer.alloc(32, 1))
    } finally {
      await client.close()
    }
  })

  it('is taken from another instance that created it first, with only create and read capabilities', async () => {
    const client = await clientWith('"create", "read"', 'plenum/g/sync')
    const request = client.request.bind(client)
    client.request = async (method, path, options) => {
      if (method === 'POST') await put('plenum/g/sync', { key: Buffer.alloc(32, 9).toString('base64') })
      return request(method, path, options)
    }
    try {
      expect(bytes(await keyAt('plenum/g/sync', { client }))).toEqual(Buffer.alloc(32, 9))
    } finally {
      await client.close()
    }
  })

  it('is not created without the create capability', async () => {
    const client = await clientWith('"read"', 'plenum/h/sync')
    try {
      await expect(keyAt('plenum/h/sync', { client })).rejects.toMatchObject({ code: 'vault-denied' })
    } finally {
      await client.close()
    }
  })

  it.each<[string, Record<string, string>]>([
    ['another secret', { password: 'planted' }],
    ['a key that is too short', { key: Buffer.alloc(31, 1).toString('base64') }],
    ['a key that is too long', { key: Buffer.alloc(33, 1).toString('base64') }],
    ['an empty key', { key: '' }],
  ])('causes an error, and overwrites nothing, if Vault has %s instead', async (what, data) => {
    const path = `plenum/${what.replaceAll(' ', '-')}/sync`
    await put(path, data)
    const refusal = await keyAt(path).catch((error: unknown) => error)
    expect(refusal).toMatchObject({ name: 'SyncKeyError', code: 'sync-key' })
    expect(refusal).toHaveProperty('message', expect.stringContaining(path))
    expect(JSON.stringify(refusal)).not.toContain('planted')
    expect(await readSecret(server.client, 'secret', path)).toMatchObject({ kind: 'found', version: 1 })
  })

  it('causes an error if it was deleted, because a new key would invalidate the records', async () => {
    await keyAt('plenum/e/sync')
    await deleteSecretVersion(server.client, 'secret', 'plenum/e/sync', 1)
    for (const isDryRun of [false, true]) {
      await expect(keyAt('plenum/e/sync', { isDryRun })).rejects.toMatchObject({ code: 'sync-key' })
    }
  })

  it('propagates a permission error from Vault', async () => {
    const client = new VaultClient({ address: server.address, tokens: staticToken(sensitive('hvs.none')) })
    try {
      await expect(keyAt('plenum/f/sync', { client })).rejects.toMatchObject({ code: 'vault-denied' })
    } finally {
      await client.close()
    }
  })
})
