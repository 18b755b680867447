/**
 * Tests the seal's lifecycle over HTTP: initialise, unseal and seal. The tests start with an uninitialised server: the
 * embedded one, or the one at PLENUM_TEST_SEALED_ADDR. Each test depends on the earlier ones.
 */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type EmbeddedServer, startServer } from '../../src/server/index.ts'

interface Answer {
  readonly status: number
  readonly json: Readonly<Record<string, unknown>>
}

let server: EmbeddedServer | undefined
let address: string
/** The current shares of the unseal key. */
let keys: string[] = []
let rootToken = ''
const elsewhere = process.env['PLENUM_TEST_SEALED_ADDR']

beforeAll(async () => {
  if (elsewhere === undefined) server = await startServer({ storage: { kind: 'memory' }, port: 0 })
  address = elsewhere ?? server?.address ?? ''
})
afterAll(async () => {
  await server?.close()
})

async function ask(method: string, path: string, body?: unknown, token = rootToken): Promise<Answer> {
  const answer = await fetch(`${address}/v1/${path}`, {
    method,
    headers: token === '' ? {} : { 'X-Vault-Token': token },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  })
  const text = await answer.text()
  const json = text === '' ? {} : JSON.parse(text)
  return { status: answer.status, json }
}
const refused = (...errors: string[]): Answer => ({ status: 400, json: { errors } })
const textOf = (value: unknown): string => (typeof value === 'string' ? value : '')
const listOf = (value: unknown): string[] => (Array.isArray(value) ? value.map(textOf) : [])

describe('sys/init', () => {
  const init = (body: object) => ask('PUT', 'sys/init', body)

  it('reports that the server is not initialised', async () => {
    expect(await ask('GET', 'sys/init')).toEqual({ status: 200, json: { initialized: false } })
    expect((await ask('GET', 'sys/health')).status).toBe(501)
    expect((await ask('GET', 'sys/health?uninitcode=299&sealedcode=298')).status).toBe(299)
    expect((await ask('GET', 'sys/seal-status')).json).toMatchObject({ initialized: false, sealed: true, t: 0, n: 0 })
  })

  it.each([
    [{}, 'shares must be at least one'],
    [{ secret_shares: 3 }, 'threshold must be at least one'],
    [{ secret_shares: 3, secret_threshold: 1 }, 'threshold must be greater than one for multiple shares'],
    [{ secret_shares: 3, secret_threshold: 4 }, 'threshold cannot be larger than shares'],
    [{ secret_shares: 256, secret_threshold: 2 }, 'shares must be less than 256'],
  ])('rejects %j', async (body, reason) => {
    expect(await init(body)).toEqual(refused(`invalid seal configuration: ${reason}`))
  })

  it('rejects recovery keys, which a Shamir seal does not have', async () => {
    const parts = { secret_shares: 3, secret_threshold: 2 }
    expect(await init({ ...parts, recovery_shares: 3, recovery_threshold: 2 })).toEqual(
      refused('parameters recovery_shares,recovery_threshold not applicable to seal type shamir'),
    )
    expect((await ask('GET', 'sys/init')).json).toEqual({ initialized: false })
  })

  it('rejects PGP keys, instead of returning the keys in plaintext', async ({ skip }) => {
    skip(elsewhere !== undefined, 'only the embedded server does this')
    for (const pgp of [{ pgp_keys: ['a'] }, { root_token_pgp_key: 'a' }])
      expect(await ask('PUT', 'sys/init', { secret_shares: 1, secret_threshold: 1, ...pgp })).toEqual(
        refused('this server does not encrypt keys with PGP'),
      )
  })

  it('generates shares and a root token, accepts the fields that the CLI sends, and stays sealed', async () => {
    const made = await init({
      secret_shares: 3,
      secret_threshold: 2,
      stored_shares: 0,
      pgp_keys: null,
      recovery_shares: 0,
      recovery_threshold: 0,
      recovery_pgp_keys: null,
      root_token_pgp_key: '',
    })
    expect(made.status).toBe(200)
    expect(Object.keys(made.json).sort()).toEqual(['keys', 'keys_base64', 'root_token'])
    keys = listOf(made.json['keys'])
    rootToken = textOf(made.json['root_token'])
    expect(keys.map((key) => key.length)).toEqual([66, 66, 66])
    expect(listOf(made.json['keys_base64'])).toEqual(keys.map((key) => Buffer.from(key, 'hex').toString('base64')))
    expect((await ask('GET', 'sys/health')).status).toBe(503)
    expect((await init({ secret_shares: 1, secret_threshold: 1 })).json).toEqual({
      errors: ['Vault is already initialized'],
    })
  })
})

const unseal = (body: object) => ask('PUT', 'sys/unseal', body)

async function unsealWith(shares: readonly string[]): Promise<Answer> {
  let last: Answer = { status: 0, json: {} }
  for (const key of shares) last = await unseal({ key })
  return last
}

describe('sys/unseal', () => {
  it('counts each share once under a single nonce, until it is reset', async () => {
    const first = await unseal({ key: keys[0] })
    expect(first.json).toMatchObject({ sealed: true, t: 2, n: 3, progress: 1, nonce: expect.stringMatching(/^.{36}$/) })
    expect((await unseal({ key: keys[0] })).json).toMatchObject({ progress: 1, nonce: first.json['nonce'] })
    expect((await unseal({ reset: true })).json).toMatchObject({ sealed: true, progress: 0, nonce: '' })
    expect(await unseal({})).toEqual(refused("'key' must be specified in request body as JSON, or 'reset' set to true"))
    expect(await unseal({ key: 'not a key' })).toEqual(refused("'key' must be a valid hex or base64 string"))
    expect(await unseal({ key: keys[0], migrate: true })).toEqual({
      status: 500,
      json: { errors: ["can't perform a seal migration, no migration seal found"] },
    })
  })

  it('S45: other endpoints return 503 while the server is sealed', async () => {
    for (const path of ['sys/mounts', 'auth/token/lookup-self'])
      expect([path, (await ask('GET', path)).status]).toEqual([path, 503])
    expect((await ask('GET', 'sys/leader')).status).toBe(200)
  })

  it('unseals once the threshold is reached', async () => {
    const opened = await unsealWith(keys.slice(1))
    expect(opened.json).toMatchObject({ sealed: false, progress: 0, nonce: '' })
    await expect.poll(async () => (await ask('GET', 'sys/health')).status).toBe(200)
    expect(await unseal({ reset: true })).toEqual(refused('vault is unsealed'))
  })
})

describe('sys/health and related endpoints', () => {
  it('responds with the status codes specified in the query', async () => {
    expect((await ask('GET', 'sys/health?activecode=299&sealedcode=298')).status).toBe(299)
    expect((await ask('GET', 'sys/health?standbyok=true&perfstandbyok=true')).status).toBe(200)
    for (const name of ['activecode', 'standbycode', 'sealedcode', 'uninitcode'])
      expect([name, await ask('GET', `sys/health?${name}=many`)]).toEqual([name, { status: 400, json: { errors: [] } }])
    const head = await fetch(`${address}/v1/sys/health?activecode=204`, { method: 'HEAD' })
    expect([head.status, await head.text()]).toEqual([204, ''])
  })

  // OpenBao accepts any number and does not support the replication codes.
  it('rejects numbers that are not valid status codes', async ({ skip }) => {
    skip(elsewhere !== undefined, 'only the embedded server does this')
    for (const code of ['0', '99', '100', '1000', '-1', ''])
      expect([code, (await ask('GET', `sys/health?activecode=${code}`)).status]).toEqual([code, 400])
    for (const name of ['drsecondarycode', 'performancestandbycode'])
      expect((await ask('GET', `sys/health?${name}=many`)).status).toBe(400)
    expect((await ask('GET', 'sys/health?activecode=204')).status).toBe(204)
  })

  it('reports a single node', async () => {
    expect((await ask('GET', 'sys/leader')).json).toMatchObject({ ha_enabled: false, is_self: false })
  })
})

describe('sys/seal', () => {
  it('seals the server until a quorum of shares unseals it', async () => {
    expect((await ask('PUT', 'sys/seal')).status).toBe(204)
    expect((await unseal({ key: keys[0] })).json).toMatchObject({ sealed: true, progress: 1 })
    expect((await unseal({ key: keys[2] })).json).toMatchObject({ sealed: false })
    await expect.poll(async () => (await ask('GET', 'sys/health')).status).toBe(200)
  })
})
