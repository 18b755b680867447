/** Tests mounts, auth mounts and tuning over HTTP, against the embedded server, OpenBao or Vault. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { field, openTarget, type RawAnswer, type Target } from '../support/target.helper.ts'

let vault: Target
beforeAll(async () => {
  vault = await openTarget()
})
afterAll(() => vault.close())

const post = (path: string, body: unknown, token?: string): Promise<RawAnswer> =>
  vault.request('POST', path, { body, ...(token === undefined ? {} : { token }) })
const get = (path: string, token?: string): Promise<RawAnswer> =>
  vault.request('GET', path, token === undefined ? {} : { token })

async function newMount(name: string, more: Record<string, unknown> = {}): Promise<string> {
  const mount = vault.unique(name)
  expect((await post(`sys/mounts/${mount}`, { type: 'kv', options: { version: 2 }, ...more })).status).toBe(204)
  return mount
}

describe('sys/mounts', () => {
  it('reads back every setting that was written', async () => {
    const mount = await newMount('settings', {
      description: 'of a test',
      local: true,
      config: {
        default_lease_ttl: '1h',
        max_lease_ttl: '2h',
        listing_visibility: 'hidden',
        audit_non_hmac_request_keys: ['one'],
        audit_non_hmac_response_keys: ['two'],
        passthrough_request_headers: ['X-Three'],
        allowed_response_headers: ['X-Four'],
      },
    })
    const object = await get(`sys/mounts/${mount}`)
    expect(field(object, 'data')).toMatchObject({
      type: 'kv',
      description: 'of a test',
      local: true,
      seal_wrap: false,
      external_entropy_access: false,
      options: { version: '2' },
      plugin_version: '',
      config: {
        default_lease_ttl: 3600,
        max_lease_ttl: 7200,
        force_no_cache: false,
        listing_visibility: 'hidden',
        audit_non_hmac_request_keys: ['one'],
        audit_non_hmac_response_keys: ['two'],
        passthrough_request_headers: ['X-Three'],
        allowed_response_headers: ['X-Four'],
      },
    })
    expect(field(object, 'type')).toBe('kv')
    expect(field(await get('sys/mounts'), 'data', `${mount}/`)).toEqual(field(object, 'data'))
    await vault.request('DELETE', `sys/mounts/${mount}`)
    const gone = await get(`sys/mounts/${mount}`)
    expect([gone.status, String(field(gone, 'errors'))]).toEqual([
      400,
      expect.stringContaining(`No secret engine mount at ${mount}/`),
    ])
    expect((await vault.request('DELETE', `sys/mounts/${mount}`)).status).toBe(204)
  })

  it('tunes, and shows effective TTLs', async () => {
    const mount = await newMount('tuned')
    const before = await get(`sys/mounts/${mount}/tune`)
    expect(field(before, 'data')).toMatchObject({ default_lease_ttl: 2764800, max_lease_ttl: 2764800 })
    const changed = await post(`sys/mounts/${mount}/tune`, {
      default_lease_ttl: '30m',
      max_lease_ttl: 3600,
      description: 'tuned',
      audit_non_hmac_request_keys: ['a', 'b'],
      listing_visibility: 'unauth',
      passthrough_request_headers: 'X-One',
    })
    expect(changed.status).toBe(204)
    expect(field(await get(`sys/mounts/${mount}/tune`), 'data')).toMatchObject({
      description: 'tuned',
      default_lease_ttl: 1800,
      max_lease_ttl: 3600,
      audit_non_hmac_request_keys: ['a', 'b'],
      listing_visibility: 'unauth',
      passthrough_request_headers: ['X-One'],
      options: { version: '2' },
    })
    const back = await post(`sys/mounts/${mount}/tune`, { default_lease_ttl: 'system', max_lease_ttl: 'system' })
    expect(back.status).toBe(204)
    expect(field(await get(`sys/mounts/${mount}`), 'data', 'config')).toMatchObject({
      default_lease_ttl: 0,
      max_lease_ttl: 0,
    })
    const refused = await post(`sys/mounts/${mount}/tune`, { default_lease_ttl: 7200, max_lease_ttl: 3600 })
    expect([refused.status, String(field(refused, 'errors'))]).toEqual([
      400,
      expect.stringContaining('backend max lease TTL of 3600 would be less than backend default lease TTL of 7200'),
    ])
    expect((await post(`sys/mounts/${mount}/tune`, { options: { version: '1' } })).status).toBe(400)
    expect((await get(`sys/mounts/${vault.unique('none')}/tune`)).status).toBe(400)
    await vault.request('DELETE', `sys/mounts/${mount}`)
  })
})

describe('sys/auth', () => {
  it('shows and tunes the token type, and rejects an unknown type', async () => {
    const path = vault.unique('role')
    expect((await post(`sys/auth/${path}`, { type: 'approle', description: 'd' })).status).toBe(204)
    expect(field(await get(`sys/auth/${path}`), 'data')).toMatchObject({
      type: 'approle',
      description: 'd',
      config: { token_type: 'default-service' },
    })
    expect((await post(`sys/auth/${path}/tune`, { token_type: 'batch', max_lease_ttl: 600 })).status).toBe(204)
    for (const tune of [`sys/auth/${path}/tune`, `sys/mounts/auth/${path}/tune`]) {
      expect(field(await get(tune), 'data')).toMatchObject({ token_type: 'batch', max_lease_ttl: 600 })
    }
    expect((await post(`sys/mounts/auth/${path}/tune`, { token_type: 'service' })).status).toBe(204)
    expect(field(await get(`sys/auth/${path}/tune`), 'data', 'token_type')).toBe('service')
    expect((await post(`sys/auth/${path}/tune`, { token_type: 'half' })).status).toBe(400)
    expect((await post('sys/auth/token/tune', { token_type: 'batch' })).status).toBe(400)
    expect((await vault.request('DELETE', 'sys/auth/token')).status).toBe(400)
    await vault.request('DELETE', `sys/auth/${path}`)
    const gone = await get(`sys/auth/${path}`)
    expect([gone.status, String(field(gone, 'errors'))]).toEqual([
      400,
      expect.stringContaining(`No auth engine at ${path}/`),
    ])
  })

  it('applies tuned TTLs from the next login', async () => {
    const path = vault.unique('ttl')
    await post(`sys/auth/${path}`, { type: 'approle' })
    await post(`auth/${path}/role/r`, { token_policies: ['x'] })
    await post(`sys/auth/${path}/tune`, { default_lease_ttl: 300, max_lease_ttl: 600 })
    const { roleId, secretId } = await credentials(path)
    const login = await post(`auth/${path}/login`, { role_id: roleId, secret_id: secretId }, '')
    expect(field(login, 'auth', 'lease_duration')).toBe(300)
    const token = String(field(login, 'auth', 'client_token'))
    const renewed = await post('auth/token/renew', { token, increment: '2h' })
    expect(field(renewed, 'auth', 'lease_duration')).toBeLessThanOrEqual(600)
    await vault.request('DELETE', `sys/auth/${path}`)
  })

  it('lists and removes a method that does not support logins', async () => {
    const path = vault.unique('ldap')
    // OpenBao 2.7 has no ldap.
    const type = vault.embedded ? 'ldap' : 'jwt'
    expect((await post(`sys/auth/${path}`, { type })).status).toBe(204)
    expect(field(await get('sys/auth'), 'data', `${path}/`)).toMatchObject({ type })
    expect((await vault.request('DELETE', `sys/auth/${path}`)).status).toBe(204)
    expect((await post(`sys/auth/${path}`, { type: 'no-such-method' })).status).toBe(400)
  })
})

async function credentials(path: string): Promise<{ roleId: string; secretId: string }> {
  return {
    roleId: String(field(await get(`auth/${path}/role/r/role-id`), 'data', 'role_id')),
    secretId: String(field(await post(`auth/${path}/role/r/secret-id`, {}), 'data', 'secret_id')),
  }
}
