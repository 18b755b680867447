/**
 * Secrets must not appear in errors, in the audit log or in what the server reports about itself
 * (docs/contributing/security-statements.md). These tests plant a known string, the canary, in requests to every route, both in
 * values of the wrong type and in secrets that are stored and read. Then they search for it. The routes come from the
 * server and the field names from its source code, so a new route or field is tested without a change to this file.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { afterAll, afterEach, beforeEach, describe, expect, it } from 'vitest'
import { startServer, type EmbeddedServer } from '../../src/server/index.ts'
import { searchFor } from '../support/canary.helper.ts'

const CANARY = 'Qk7PlantedCanary'
const SEED = Number(process.env['PLENUM_FUZZ_SEED'] ?? 1)
/** Number of requests to each route with each verb. */
const TRIES = Number(process.env['PLENUM_FUZZ_RUNS'] ?? 150) / 15
const folder = mkdtempSync(join(tmpdir(), 'plenum-canaries-'))
const log = join(folder, 'audit.log')
const bugs: unknown[] = []

let server: EmbeddedServer
let root: string

interface Answer {
  readonly status: number
  readonly text: string
}

async function send(
  method: string,
  path: string,
  body?: unknown,
  headers: Record<string, string> = {},
): Promise<Answer> {
  const text = body === undefined ? undefined : JSON.stringify(body)
  return server.answer({ method, path: `/v1/${path}`, headers: { 'x-vault-token': root, ...headers }, body: text })
}

beforeEach(async () => {
  rmSync(log, { force: true })
  server = await startServer({
    storage: { kind: 'memory' },
    auditFolders: [folder],
    report: (event) => {
      if (event.kind === 'internal-error') bugs.push(event.error)
    },
    userLockout: false,
    port: 0,
    beforeListen: async (core) => {
      const made = await core.initialize({ shares: 1, threshold: 1 })
      root = made.rootToken
      await core.unsealWithKey(Buffer.from(made.keys[0] ?? []))
    },
  })
  await send('PUT', 'sys/audit/file', { type: 'file', options: { file_path: log } })
})
afterEach(() => server.close())
afterAll(() => rmSync(folder, { recursive: true }))

/** Creates a resource for every path that contains a name, so that requests get further than "not found". */
async function furnish(): Promise<void> {
  await send('POST', 'sys/mounts/secret', { type: 'kv', options: { version: '2' } })
  await send('POST', 'sys/mounts/plain', { type: 'kv', options: { version: '1' } })
  await send('POST', 'sys/auth/approle', { type: 'approle' })
  await send('POST', 'sys/auth/userpass', { type: 'userpass' })
  await send('POST', 'auth/approle/role/r', {})
  await send('POST', 'auth/userpass/users/r', { password: 'p' })
  for (const path of ['secret/data/r', 'secret/metadata/r', 'plain/r', 'cubbyhole/r'])
    await send('POST', path, { data: { a: 1 } })
}

interface Fields {
  /** Every quoted name in the server's source code. This includes all field names. */
  readonly all: readonly string[]
  /**
   * Fields that receive the canary as a plain string, either because a string is the wrong type for them (numbers,
   * durations, objects) or because their value is a secret.
   */
  readonly noText: readonly string[]
}

const SECRETS: readonly string[] = ['password', 'token', 'secret_id', 'role_id', 'key', 'input', 'data', 'value']

function fieldsInSources(): Fields {
  const text = readdirSync(join(import.meta.dirname, '../../src/server'), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && /(?<!\.test|\.case|\.helper)\.ts$/.test(entry.name))
    .map((entry) => readFileSync(join(entry.parentPath, entry.name), 'utf8'))
    .join('\n')
  const names = (pattern: RegExp): string[] => [...text.matchAll(pattern)].map(([, name]) => name ?? '')
  const typed = names(/\b(?:int|bool|duration|signedDuration|number|object|stringMap)Field\(\w+, '(\w+)'/g)
  return { all: [...new Set(names(/'([a-z][a-z0-9_]{1,40})'/g))], noText: [...new Set([...typed, ...SECRETS])] }
}

/**
 * Values of the wrong type that contain the canary. Plain strings and numbers are omitted because some fields accept
 * them. The canary is never an object key, because the audit log records keys in plaintext, as Vault does.
 */
const WRONG: readonly unknown[] = [
  [{ a: CANARY }],
  [[CANARY]],
  { a: { b: CANARY } },
  { a: [CANARY] },
  { a: { b: { c: CANARY } } },
  [1, [CANARY]],
  [CANARY, null, { a: CANARY }],
]
const RIGHT: readonly unknown[] = ['1', '60s', 1, true, ['a'], { a: 'b' }, null, '']

interface Verb {
  readonly method: 'POST' | 'PATCH' | 'PUT'
  readonly path: string
}

const below = (prefix: string, names: string): string[] => names.split(/\s+/).map((name) => `${prefix}/${name}`)

/** The paths that accept a write, except `sys/seal`, which would end the test. */
const WRITABLE = [
  ...below('secret', 'config data/r metadata/r delete/r undelete/r destroy/r'),
  'plain/r',
  'cubbyhole/r',
  ...below('auth/approle', 'login tidy/secret-id role/r'),
  ...below(
    'auth/approle/role/r',
    `role-id secret-id custom-secret-id secret-id/lookup secret-id/destroy secret-id-accessor/lookup
    secret-id-accessor/destroy bind-secret-id secret-id-num-uses secret-id-ttl token-num-uses token-ttl token-max-ttl
    local-secret-ids policies period secret-id-bound-cidrs token-bound-cidrs bound-cidr-list`,
  ),
  ...below('auth/userpass', 'login/r users/r users/r/password users/r/policies'),
  ...below(
    'auth/token',
    `create create-orphan lookup lookup-self lookup-accessor renew renew-self renew-accessor revoke revoke-self
    revoke-accessor revoke-orphan tidy`,
  ),
  ...below(
    'sys',
    `mounts/r mounts/r/tune auth/r auth/r/tune policy/r policies/acl/r capabilities capabilities-self capabilities-accessor
    audit/r audit-hash/r wrapping/wrap wrapping/lookup wrapping/unwrap wrapping/rewrap leases/lookup leases/renew
    leases/revoke leases/revoke-prefix/r leases/tidy locked-users/r/unlock/r storage/raft/snapshot unseal`,
  ),
]

const VERBS: readonly Verb[] = [
  ...WRITABLE.flatMap((path) => [{ method: 'POST', path } as const, { method: 'PUT', path } as const]),
  ...below('secret', 'data/r metadata/r').map((path) => ({ method: 'PATCH', path }) as const),
]

describe('values of the wrong type', () => {
  it(`S10, S34: appear in no error, log or report on any route, and break nothing (seed ${SEED})`, async () => {
    const { all: fields, noText } = fieldsInSources()
    expect([fields.length > 150, noText.length > 25]).toEqual([true, true])
    const bodies = fc.tuple(
      fc.uniqueArray(fc.tuple(fc.constantFrom(...fields), fc.constantFrom(...RIGHT)), {
        maxLength: 60,
        selector: ([name]) => name,
      }),
      fc.uniqueArray(fc.tuple(fc.constantFrom(...fields), fc.constantFrom(...WRONG)), {
        minLength: 1,
        maxLength: fields.length,
        selector: ([name]) => name,
      }),
      fc.subarray([...noText]),
    )
    const search = searchFor([CANARY])
    const found: string[] = []
    let refused = 0
    for (const { method, path } of VERBS) {
      await furnish()
      for (const [right, wrong, text] of await fc.sample(bodies, { numRuns: TRIES, seed: SEED })) {
        const body = Object.fromEntries([...right, ...wrong, ...text.map((name) => [name, `${CANARY}=1`])])
        const headers = method === 'PATCH' ? { 'content-type': 'application/merge-patch+json' } : {}
        const answer = await send(method, path, body, headers)
        const { status } = answer
        refused += status === 400 ? 1 : 0
        // A successful request may return the canary, either as the secret that it reads or as a wrapped value.
        if (status >= 400) found.push(...search(`${method} ${path} ${status}`, answer.text))
        expect([method, path, status < 500 || /does not exist|no migration seal/.test(answer.text)]).toEqual([
          method,
          path,
          true,
        ])
      }
    }
    expect(refused).toBeGreaterThan(VERBS.length)
    expect([...found, ...search('the audit log', readFileSync(log))]).toEqual([])
    expect(bugs).toEqual([])
    expect((await send('GET', 'sys/health')).status).toBe(200)
  })

  it('S10: an invalid header is rejected without echoing its value', async () => {
    for (const value of [CANARY, `60${CANARY}`, `-5${CANARY}`]) {
      const { status, text } = await send('GET', 'auth/token/lookup-self', undefined, { 'x-vault-wrap-ttl': value })
      expect([status, text.includes(CANARY)]).toEqual([400, false])
    }
  })
})

describe('secrets', () => {
  // As in Vault, token metadata is in plaintext in the audit log, because the log must show who did what.
  it('S11, S12: values, tokens and accessors are never in plaintext in the audit log, at any depth', async () => {
    await furnish()
    const planted: string[] = []
    const plant = (name: string): string => {
      planted.push(`${CANARY}-${name}`)
      return `${CANARY}-${name}`
    }
    const auth = async (method: string, path: string, body: unknown = {}) => {
      const answer = await send(method, path, body)
      const { auth: block, data } = JSON.parse(answer.text) as {
        auth: { client_token: string; accessor: string } | null
        data: Record<string, string> | null
      }
      if (block !== null) planted.push(...[block.client_token, block.accessor].filter((text) => text !== ''))
      for (const name of ['secret_id', 'secret_id_accessor', 'role_id'])
        if (data?.[name] !== undefined) planted.push(data[name])
      return { token: block?.client_token ?? '', accessor: block?.accessor ?? '', data: data ?? {} }
    }
    const made = await auth('POST', 'auth/token/create', { policies: ['root'], ttl: '1h' })
    await auth('POST', 'auth/token/create', { type: 'batch', policies: ['default'] })
    for (const [method, path, body] of [
      // The token appears inside a secret and inside metadata. The other planted values are in all kinds of fields.
      ['POST', 'secret/data/deep', { data: { a: [{ b: [{ token: made.token, accessor: made.accessor }] }] } }],
      ['GET', 'secret/data/deep'],
      ['POST', 'secret/metadata/deep', { custom_metadata: { t: made.token, note: plant('custom') } }],
      ['GET', 'secret/metadata/deep'],
      ['POST', 'plain/deep', { value: plant('plain'), list: [[plant('nested')]] }],
      ['GET', 'plain/deep'],
      ['POST', 'cubbyhole/deep', { value: plant('cubbyhole') }],
      ['GET', 'cubbyhole/deep'],
      ['POST', 'auth/token/lookup', { token: made.token }],
      ['POST', 'auth/token/lookup-accessor', { accessor: made.accessor }],
      ['GET', 'auth/token/accessors?list=true'],
      ['POST', 'auth/token/renew', { token: made.token }],
      ['POST', 'sys/capabilities', { token: made.token, path: 'secret/data/deep' }],
      ['POST', 'sys/capabilities-accessor', { accessor: made.accessor, path: 'secret/data/deep' }],
      ['POST', 'auth/userpass/users/ann', { password: plant('password') }],
      ['POST', 'auth/userpass/login/ann', { password: plant('guess') }],
      ['GET', `secret/data/deep?token=${made.token}`],
      ['POST', 'auth/token/revoke', { token: 'not-there', note: plant('unknown field') }],
    ] as const) {
      const { status } = await send(method, path, body)
      expect([path, status < 500]).toEqual([path, true])
    }
    await auth('POST', 'auth/userpass/login/ann', { password: `${CANARY}-password` })
    const { data: role } = await auth('GET', 'auth/approle/role/r/role-id', undefined)
    const { data: secret } = await auth('POST', 'auth/approle/role/r/secret-id')
    await auth('POST', 'auth/approle/login', { role_id: role['role_id'], secret_id: secret['secret_id'] })
    for (const [path, body] of [
      ['auth/approle/login', { role_id: role['role_id'], secret_id: plant('secret-id') }],
      ['auth/approle/role/r/secret-id/lookup', { secret_id: secret['secret_id'] }],
      ['auth/approle/role/r/secret-id-accessor/lookup', { secret_id_accessor: secret['secret_id_accessor'] }],
      ['auth/token/revoke-accessor', { accessor: made.accessor }],
    ] as const)
      await send('POST', path, body)
    // Bodies that are not valid JSON: one with a control character, a truncated one, and a form.
    for (const body of [`\u0000=${plant('raw')}`, `{"a":"${plant('broken')}"`, `a=${plant('form')}`]) {
      await fetch(`${server.address}/v1/secret/data/raw`, {
        method: 'POST',
        headers: { 'X-Vault-Token': root, 'Content-Type': 'application/x-www-form-urlencoded' },
        body,
      })
    }
    await fetch(`${server.address}/v1/secret/data/raw`, {
      method: 'POST',
      headers: { 'X-Vault-Token': root },
      body: Buffer.concat([Buffer.from([0xff, 0xfe]), Buffer.from(plant('binary'))]),
    })
    expect(planted.length).toBeGreaterThan(20)
    const text = readFileSync(log, 'utf8')
    // Check that the search works: it finds a role's path, which is logged in plaintext. The log also contains a
    // value's hash.
    expect(searchFor(['auth/approle/role/r/role-id'])('the audit log', text)).not.toEqual([])
    const { hash } = (
      JSON.parse((await send('POST', 'sys/audit-hash/file', { input: made.accessor })).text) as {
        data: { hash: string }
      }
    ).data
    expect(text).toContain(hash)
    expect(searchFor([CANARY, root, ...planted])('the audit log', text)).toEqual([])
    expect(bugs).toEqual([])
  })
})
