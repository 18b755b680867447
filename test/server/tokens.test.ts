/**
 * Tests tokens and token roles over HTTP, against the embedded server, OpenBao or Vault (see target.helper.ts). Each
 * test notes where a real server differs, and docs/contributing/server-api.md lists the main differences.
 */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { field, openTarget, type RawAnswer, type Target } from '../support/target.helper.ts'

let vault: Target
const policies: string[] = []

beforeAll(async () => {
  vault = await openTarget()
})
afterAll(async () => {
  for (const name of policies) await vault.request('DELETE', `sys/policies/acl/${name}`)
  await vault.close()
})

const textOf = (answer: RawAnswer): string => String(field(answer, 'auth', 'client_token'))
const refusal = (answer: RawAnswer): [number, string] => [answer.status, String(field(answer, 'errors'))]

let count = 0
function named(what: string): string {
  count += 1
  return vault.unique(`${what}${count}`)
}

async function policy(text: string): Promise<string> {
  const name = named('policy')
  policies.push(name)
  expect((await vault.request('PUT', `sys/policies/acl/${name}`, { body: { policy: text } })).status).toBe(204)
  return name
}

const create = (body: Record<string, unknown>, token?: string, path = 'create'): Promise<RawAnswer> =>
  vault.request('POST', `auth/token/${path}`, { body, ...(token === undefined ? {} : { token }) })
const lookUp = (token: string): Promise<RawAnswer> => vault.request('POST', 'auth/token/lookup', { body: { token } })
const self = (token: string): Promise<RawAnswer> => vault.request('GET', 'auth/token/lookup-self', { token })

describe('tokens', () => {
  it('accept every field, and show it at lookup', async () => {
    const made = await create({
      policies: ['default', 'B'],
      ttl: '30m',
      explicit_max_ttl: '1h',
      num_uses: '7',
      display_name: 'a/b-',
      meta: { team: 'x' },
      no_parent: true,
      no_default_policy: true,
    })
    expect(field(made, 'auth')).toMatchObject({
      policies: ['b'],
      token_policies: ['b'],
      metadata: { team: 'x' },
      lease_duration: 1800,
      num_uses: 7,
      orphan: true,
      token_type: 'service',
      renewable: true,
    })
    expect(field(await lookUp(textOf(made)), 'data')).toMatchObject({
      display_name: 'token-a-b',
      explicit_max_ttl: 3600,
      creation_ttl: 1800,
      num_uses: 7,
      meta: { team: 'x' },
      path: 'auth/token/create',
      entity_id: '',
    })
  })

  it('produce the same warnings as Vault, in the same order', async () => {
    const made = await create({ policies: ['ghost-of-a-policy'], ttl: '30m', explicit_max_ttl: '5m' })
    expect(field(made, 'warnings')).toEqual([
      'TTL of "30m" exceeded the effective max_ttl of "5m"; TTL value is capped accordingly',
      'Policy "ghost-of-a-policy" does not exist',
    ])
    expect(field(made, 'auth', 'lease_duration')).toBe(300)
  })

  it('of type batch can be created by Vault’s CLI, which always requests a renewable token', async () => {
    const made = await create({ type: 'batch', policies: ['default'], renewable: true, ttl: '10m' })
    expect(field(made, 'auth')).toMatchObject({
      token_type: 'batch',
      renewable: false,
      accessor: '',
      lease_duration: 600,
    })
    const token = textOf(made)
    for (const path of ['revoke-self', 'renew-self']) {
      const what = path === 'revoke-self' ? 'revoked' : 'renewed'
      expect(refusal(await vault.request('POST', `auth/token/${path}`, { token, body: {} }))).toEqual([
        400,
        `batch tokens cannot be ${what}`,
      ])
    }
  })

  it('S38: of type batch stop working when their parent is revoked', async () => {
    const parent = textOf(
      await create({ policies: [await policy('path "auth/token/create" { capabilities = ["update"] }')] }),
    )
    const batch = textOf(await create({ type: 'batch' }, parent))
    expect((await self(batch)).status).toBe(200)
    await vault.request('POST', 'auth/token/revoke', { body: { token: parent } })
    expect((await self(batch)).status).toBe(403)
  })

  it('omit the `default` policy on request, even if the parent has it', async () => {
    const parent = textOf(
      await create({ policies: [await policy('path "auth/token/create" { capabilities = ["update"] }')] }),
    )
    const child = await create({ no_default_policy: true }, parent)
    expect(field(child, 'auth', 'policies')).not.toContain('default')
    expect(field(await create({}, parent), 'auth', 'policies')).toContain('default')
  })

  it('S40: are revoked with their parent across three generations, except for orphans', async () => {
    const name = await policy('path "auth/token/create*" { capabilities = ["update", "sudo"] }')
    const parent = textOf(await create({ policies: [name] }))
    const child = textOf(await create({}, parent))
    const grandchild = textOf(await create({}, child))
    const orphan = textOf(await create({}, child, 'create-orphan'))
    const accessor = field(await lookUp(parent), 'data', 'accessor')
    expect((await vault.request('POST', 'auth/token/revoke-accessor', { body: { accessor } })).status).toBe(204)
    const alive = []
    for (const token of [parent, child, grandchild, orphan]) alive.push((await self(token)).status)
    expect(alive).toEqual([403, 403, 403, 200])
  })

  it('leave their children as orphans when revoked with revoke-orphan', async () => {
    const name = await policy('path "auth/token/create" { capabilities = ["update"] }')
    const parent = textOf(await create({ policies: [name] }))
    const child = textOf(await create({}, parent))
    expect((await vault.request('POST', 'auth/token/revoke-orphan', { body: { token: parent } })).status).toBe(204)
    expect((await self(parent)).status).toBe(403)
    expect(field(await self(child), 'data', 'orphan')).toBe(true)
    expect(refusal(await vault.request('POST', 'auth/token/revoke-orphan', { body: { token: parent } }))).toEqual([
      400,
      'token to revoke not found',
    ])
  })

  it('S39: cannot be orphans, be periodic or have a custom ID if the caller has only `update`', async () => {
    const name = await policy('path "auth/token/create" { capabilities = ["update"] }')
    const caller = textOf(await create({ policies: [name] }))
    const asked: readonly [Record<string, unknown>, string][] = [
      [{ no_parent: true }, 'root or sudo privileges required to create orphan token'],
      [{ period: '1h' }, 'root or sudo privileges required to create periodic token'],
      [{ id: named('chosen') }, 'root or sudo privileges required to specify token id'],
      [{ policies: ['other'] }, 'child policies must be subset of parent'],
      [{ entity_alias: 'bob' }, "'entity_alias' is only allowed in combination with token role"],
    ]
    for (const [body, text] of asked) expect(refusal(await create(body, caller))).toEqual([400, text])
  })

  it('with limited uses cannot create child tokens', async () => {
    const name = await policy('path "auth/token/create" { capabilities = ["update"] }')
    const caller = textOf(await create({ policies: [name], num_uses: 5 }))
    expect(refusal(await create({}, caller))).toEqual([400, 'restricted use token cannot generate child tokens'])
    expect(field(await lookUp(caller), 'data', 'num_uses')).toBe(4)
  })

  it('that are periodic do not outlive an explicit limit', async () => {
    const made = await create({ policies: ['default'], period: '30m', explicit_max_ttl: '10m' })
    expect(field(made, 'auth', 'lease_duration')).toBe(600)
    const renewed = await vault.request('POST', 'auth/token/renew', { body: { token: textOf(made) } })
    expect(field(renewed, 'auth', 'lease_duration')).toBeLessThanOrEqual(600)
  })

  it('are found, renewed and listed by accessor', async () => {
    const made = await create({ policies: ['default'], ttl: '10m' })
    const accessor = String(field(made, 'auth', 'accessor'))
    expect(
      field(await vault.request('POST', 'auth/token/lookup-accessor', { body: { accessor } }), 'data'),
    ).toMatchObject({
      id: '',
      accessor,
      creation_ttl: 600,
    })
    const renewed = await vault.request('POST', 'auth/token/renew-accessor', { body: { accessor, increment: 1200 } })
    expect(field(renewed, 'auth')).toMatchObject({ client_token: '', lease_duration: 1200 })
    expect(field(await vault.request('GET', 'auth/token/accessors?list=true'), 'data', 'keys')).toContain(accessor)
    for (const path of ['lookup-accessor', 'renew-accessor']) {
      const unknown = await vault.request('POST', `auth/token/${path}`, { body: { accessor: 'nobody' } })
      expect(refusal(unknown)).toEqual([400, '1 error occurred:\n\t* invalid accessor\n\n'])
    }
  })

  it('are looked up by GET as well', async () => {
    const token = String(field(await create({ ttl: '1m' }), 'auth', 'client_token'))
    const asked = await vault.request('GET', `auth/token/lookup?token=${token}`)
    expect([asked.status, field(asked, 'data', 'id')]).toEqual([200, token])
  })

  it('look themselves up by POST as well', async () => {
    const token = String(field(await create({ ttl: '1m' }), 'auth', 'client_token'))
    const asked = await vault.request('POST', 'auth/token/lookup-self', { token, body: {} })
    expect([asked.status, field(asked, 'data', 'id')]).toEqual([200, token])
  })

  it('fail with the same errors as in Vault', async () => {
    expect(refusal(await lookUp('nobody'))).toEqual([403, 'bad token'])
    const ask = (path: string, body: unknown): Promise<RawAnswer> =>
      vault.request('POST', `auth/token/${path}`, { body })
    expect(refusal(await ask('renew', { token: 'nobody' }))).toEqual([400, 'token not found'])
    expect(refusal(await ask('renew', { token: vault.token }))).toEqual([400, 'lease is not renewable'])
    expect(refusal(await ask('revoke', {}))).toEqual([400, 'missing token ID'])
    expect((await ask('revoke', { token: 'nobody' })).status).toBe(204)
    expect((await ask('tidy', {})).status).toBe(202)
  })
})

describe('the TTLs of a mount', () => {
  it('apply to new logins and renewals with their currently tuned values', async () => {
    const mount = vault.unique('tuned')
    expect((await vault.request('POST', `sys/auth/${mount}`, { body: { type: 'approle' } })).status).toBe(204)
    await vault.request('POST', `auth/${mount}/role/app`, { body: { token_policies: 'default' } })
    const roleId = field(await vault.request('GET', `auth/${mount}/role/app/role-id`), 'data', 'role_id')
    const secretId = field(
      await vault.request('POST', `auth/${mount}/role/app/secret-id`, { body: {} }),
      'data',
      'secret_id',
    )
    const login = (): Promise<RawAnswer> =>
      vault.request('POST', `auth/${mount}/login`, { token: '', body: { role_id: roleId, secret_id: secretId } })
    await vault.request('POST', `sys/auth/${mount}/tune`, { body: { default_lease_ttl: '10m', max_lease_ttl: '1h' } })
    const first = await login()
    expect(field(first, 'auth', 'lease_duration')).toBe(600)
    await vault.request('POST', `sys/auth/${mount}/tune`, { body: { default_lease_ttl: '5m', max_lease_ttl: '15m' } })
    expect(field(await login(), 'auth', 'lease_duration')).toBe(300)
    const renewed = await vault.request('POST', 'auth/token/renew-self', {
      token: textOf(first),
      body: { increment: '2h' },
    })
    expect(field(renewed, 'auth', 'lease_duration')).toBeLessThanOrEqual(900)
    expect(field(renewed, 'warnings')).toEqual([expect.stringContaining('exceeded the effective max_ttl of')])
    await vault.request('DELETE', `sys/auth/${mount}`)
    expect((await self(textOf(first))).status).toBe(403)
  })
})
