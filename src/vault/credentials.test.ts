import { inspect } from 'node:util'
import { afterEach, describe, expect, it } from 'vitest'
import { sensitive } from '../base/sensitive/index.ts'
import { type Answer, type Asked, type FakeVault, failure, startFakeVault } from './fake-vault.helper.ts'
import { readFields, staticToken, VaultClient, VaultUsageError } from './index.ts'

const ROLE_ID = 'planted-role-id'
const SECRET_ID = 'planted-secret-id'
const TOKEN = 'hvs.planted-token-value'
const T = '2026-01-31T12:00:00Z'

let fake: FakeVault | undefined
let client: VaultClient | undefined

afterEach(async () => {
  await client?.close()
  await fake?.close()
  fake = client = undefined
})

/** Starts a fake Vault that issues a new token for every AppRole login and stores one secret. */
async function vault(auth: Readonly<Record<string, unknown>> = {}): Promise<FakeVault> {
  let logins = 0
  const lease = { accessor: 'a', policies: [], lease_duration: 3600, renewable: true, metadata: null, ...auth }
  const metadata = { version: 3, created_time: T, deletion_time: '', destroyed: false, custom_metadata: null }
  const data = { user: 'app', password: 'planted-password', port: 5432 }
  fake = await startFakeVault(({ url }: Asked): Answer => {
    if (url === '/v1/auth/approle/login') {
      logins += 1
      return { status: 200, json: { auth: { client_token: `hvs.login-${logins}`, ...lease } } }
    }
    if (url === '/v1/secret/data/a/b') return { status: 200, json: { data: { data, metadata } } }
    if (url !== '/v1/secret/data/a/gone') return { status: 404, json: { errors: [] } }
    return { status: 404, json: { data: { data: null, metadata: { ...metadata, deletion_time: T } } } }
  })
  return fake
}

describe('a client with plain string credentials', () => {
  it('logs in with AppRole before its first request, and only once', async () => {
    const { address, asked } = await vault()
    client = new VaultClient({ address, roleId: ROLE_ID, secretId: SECRET_ID })
    expect(asked).toEqual([])
    await Promise.all([client.request('GET', 'secret/data/a/b'), client.request('GET', 'secret/data/a/b')])
    expect(asked.map(({ url }) => url)).toEqual([
      '/v1/auth/approle/login',
      '/v1/secret/data/a/b',
      '/v1/secret/data/a/b',
    ])
    expect(JSON.parse(asked[0]?.body ?? '')).toEqual({ role_id: ROLE_ID, secret_id: SECRET_ID })
    expect(asked[1]?.headers['x-vault-token']).toBe('hvs.login-1')
  })

  it("logs in again before the token expires, according to the client's clock", async () => {
    const { address, asked } = await vault()
    let now = 0
    client = new VaultClient({ address, roleId: ROLE_ID, secretId: SECRET_ID, now: () => now })
    await client.request('GET', 'secret/data/a/b')
    now = 3_599_000
    await client.request('GET', 'secret/data/a/b')
    expect(asked.at(-1)?.headers['x-vault-token']).toBe('hvs.login-2')
  })

  it('sends a token unchanged', async () => {
    const { address, asked } = await vault()
    client = new VaultClient({ address, token: TOKEN })
    await client.request('GET', 'secret/data/a/b')
    expect(asked.map(({ headers }) => headers['x-vault-token'])).toEqual([TOKEN])
  })

  it('reports a failed login without the credentials, even if the server echoes them', async () => {
    const errors = [`no role ${ROLE_ID} with ${SECRET_ID}`]
    fake = await startFakeVault(() => ({ status: 400, json: { errors } }))
    client = new VaultClient({ address: fake.address, roleId: ROLE_ID, secretId: SECRET_ID })
    const error = await failure(readFields(client, 'secret', 'a/b', ['user']))
    expect(error.code).toBe('vault-bad-request')
    expect(inspect(error, { depth: 9, showHidden: true })).not.toMatch(/planted/)
  })

  it('shows no credential when it is printed', () => {
    for (const credentials of [{ roleId: ROLE_ID, secretId: SECRET_ID }, { token: TOKEN }]) {
      const printed = new VaultClient({ address: 'http://127.0.0.1:1', ...credentials })
      expect(inspect(printed, { depth: 9, showHidden: true }) + JSON.stringify(printed)).not.toMatch(/planted/)
    }
  })
})

describe('invalid credentials', () => {
  const tokens = staticToken(sensitive(TOKEN))
  const address = 'http://127.0.0.1:1'

  it.each([
    [{}, 'none was provided'],
    [{ roleId: undefined, secretId: undefined }, 'none was provided'],
    [{ roleId: '', secretId: SECRET_ID }, 'got secretId'],
    [{ roleId: ROLE_ID }, 'got roleId'],
    [{ token: null }, 'none was provided'],
    [{ token: sensitive(TOKEN) }, 'none was provided'],
    [{ tokens, token: TOKEN }, 'got tokens and token'],
    [{ tokens, roleId: ROLE_ID, secretId: SECRET_ID }, 'got tokens and roleId and secretId'],
    [{ token: TOKEN, roleId: ROLE_ID, secretId: SECRET_ID }, 'got token and roleId and secretId'],
  ])('%o: the error lists the options and shows no values', (credentials, got) => {
    const options = { address, ...credentials } as unknown as ConstructorParameters<typeof VaultClient>[0]
    const error = thrownBy(() => new VaultClient(options))
    expect(error).toMatchObject({ code: 'vault-credentials' })
    expect(error.message).toContain(got)
    expect(inspect(error)).not.toMatch(/planted-|hvs\./)
  })

  it('are also rejected by the compiler', () => {
    // @ts-expect-error nothing to log in with
    expect(() => new VaultClient({ address })).toThrow(VaultUsageError)
    // @ts-expect-error two ways
    expect(() => new VaultClient({ address, tokens, token: TOKEN })).toThrow(VaultUsageError)
    // @ts-expect-error half of an AppRole
    expect(() => new VaultClient({ address, roleId: ROLE_ID })).toThrow(VaultUsageError)
  })

  it('or a missing address cause an error that identifies the option', () => {
    expect(thrownBy(() => new VaultClient({ address: undefined, token: TOKEN }))).toMatchObject({ subject: 'address' })
  })
})

function thrownBy(make: () => unknown): Error {
  try {
    make()
  } catch (error) {
    if (error instanceof Error) return error
  }
  throw new Error('nothing was thrown')
}

describe('the fields of a secret', () => {
  it('are returned by name as plain strings, from a single read', async () => {
    const { address, asked } = await vault()
    client = new VaultClient({ address, token: TOKEN })
    const { user, password }: { user: string; password: string } = await readFields(client, 'secret', 'a/b', [
      'user',
      'password',
    ])
    expect([user, password]).toEqual(['app', 'planted-password'])
    expect(asked).toHaveLength(1)
  })

  it.each([
    ['a/none', 'user', 'secret/a/none: secret not found'],
    ['a/gone', 'user', 'secret/a/gone: the latest version (3) is deleted'],
    ['a/b', 'toString', 'secret/a/b: field toString not found'],
    ['a/b', 'port', 'secret/a/b: field port is not a string; use readSecret to read other types'],
  ])('%s, %s: a missing field is an error that shows no value', async (path, name, text) => {
    const { address } = await vault()
    client = new VaultClient({ address, token: TOKEN })
    const error = await failure(readFields(client, 'secret', path, ['password', name]))
    if (path === 'a/b') expect(inspect(error)).not.toMatch(/planted|5432/)
    expect(error).toMatchObject({ code: 'vault-no-field', message: text })
  })
})
