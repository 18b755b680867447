/** Tests which file the entry commands write a value to, and which input they reject. */
import { execFileSync } from 'node:child_process'
import { chmodSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, expect, it, vi } from 'vitest'
import { CANARY, EntriesHub } from '../../support/entries.helper.ts'
import { useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()

const PROJECT = `owner: trading@example.com
connections:
  db:
    conn_type: postgres
    host: 'db' # the primary
    password: { env: DB }
    extra: { timeout: 3 }
  replica: { conn_type: postgres, login: &who app, schema: *who, password: { env: DB } }
  copy: { conn_type: http, password: { vault: { path: airflow/connections/db, field: password } } }
  whole: { uri: { env: WHOLE } }
variables:
  limits: { warn: 1 }
`
const ENV = `DB=${CANARY}\nWHOLE='mysql://app:${CANARY}@db/shop'\n`
let hub: EntriesHub

beforeEach(async () => {
  hub = new EntriesHub()
    .put('.env', ENV)
    .put('trading.yaml', PROJECT)
    .declare({ teams: 'together', projects: 'trading: { file: trading.yaml }' })
  await hub.apply()
})

it.each([
  ['db', 'host', 'https://chat.example.com/hooks/madeup'],
  ['limits', 'value', '{"warn":"https://chat.example.com/madeup"}'],
  ['db', 'host', 'chat.example.com/madeup'],
  ['db', 'schema', 'bot123456789:madeup'],
])('keeps %s %s = %s out of the file, and no apply brings the literal back', async (name, field, value) => {
  await hub.set(name, field, value)
  expect(hub.text('trading.yaml')).not.toContain('madeup')
  await hub.apply()
  expect([await hub.reveal(name, field), await hub.pending()]).toEqual([value, []])
})

it("edits a project's own file without writing a secret to it, and `restore` undoes the edit", async () => {
  await hub.change('db', (text) =>
    text.replace('"db"', '"db2"').replace('"timeout": 3', `"timeout": 4, "x": "${CANARY}-9Zq!"`),
  )
  expect(hub.text('trading.yaml')).toBe(
    PROJECT.replace("'db'", "'db2'").replace('3 }', '4, x: { prompt: "extra.x of db" } }'),
  )
  expect([await hub.reveal('db'), await hub.pending()]).toEqual([CANARY, []])
  await hub.restore('db', 1)
  expect(hub.text('trading.yaml')).toBe(PROJECT)
  await hub.set('limits', 'value', '{"warn":2}')
  expect(hub.text('trading.yaml')).toBe(PROJECT.replace('warn: 1', 'warn: 2'))
  await hub.set('db', 'host', `https://app:${CANARY}@db`)
  await hub.set('db', 'extra.timeout', null)
  expect((await hub.show('db')).fields).toHaveLength(3)
  expect(hub.text('trading.yaml')).not.toContain(CANARY)
  expect(await hub.pending()).toEqual([])
})

it("writes one entry without needing the others' values, and lists those that use the same value", async () => {
  const { notes } = await hub.put('.env', `DB=${CANARY}`).set('db', 'password', `${CANARY}2`)
  expect(notes).toEqual([
    expect.stringContaining('also update DB in'),
    expect.stringContaining('connection replica'),
    expect.stringContaining('connection copy'),
  ])
  expect([hub.text('.env'), await hub.reveal('replica')]).toEqual([`DB=${CANARY}2`, CANARY])
})

it('changes a field inside a URI, and preserves the number format in an extra', async () => {
  await hub.set('whole', 'password', `${CANARY}/`)
  expect([hub.text('.env'), await hub.pending()]).toEqual([ENV.replace('@', '%2F@'), []])
  await hub.add('exact', '{"conn_type": "http", "extra": {"ratio": 1.0, "n": 1}}')
  await hub.change('exact', (text) => text.replace('"n": 1', '"n": 2'))
  expect(await hub.reveal('exact', 'extra')).toBe('{"ratio":1.0,"n":2}')
})

it('writes to neither a sample file nor a file that git tracks', async () => {
  rmSync(join(hub.folder, '.env'))
  hub.put('.env.example', ENV).put('plenum.yaml', hub.text('plenum.yaml').replace('- .env', '- .env\n  - .env.example'))
  const git = (...words: string[]) => execFileSync('git', words, { cwd: hub.folder, stdio: 'ignore' })
  git('init')
  expect((await hub.set('db', 'password', 'second')).notes[0]).toContain('.gitignore')
  expect(statSync(join(hub.folder, '.env')).mode & 0o777).toBe(0o600)
  git('add', '.env')
  await expect(hub.set('db', 'password', 'third')).rejects.toMatchObject({ code: 'entry-no-env-file' })
  expect([hub.text('.env'), hub.text('.env.example')]).toEqual(['DB=second\n', ENV])
})

it("does not overwrite or hide another user's change", async () => {
  const meanwhile = async (text: string) => {
    await hub.write('connections/db', { conn_type: 'postgres', host: 'by-hand', password: CANARY })
    return text.replace('"db"', '"mine"')
  }
  await expect(hub.change('db', meanwhile)).rejects.toMatchObject({ code: 'entry-race' })
  await hub.set('db', 'port', '5432')
  expect(await hub.pending()).toEqual(['drift connection:db'])
  await hub.restore('db', 1)
  expect(await hub.pending()).toEqual([])
  await expect(hub.set('db', 'password', 'x', async () => Boolean(hub.put('.env', 'DB=theirs')))).rejects.toMatchObject(
    { code: 'entry-race' },
  )
  expect(hub.text('.env')).toBe('DB=theirs')
})

it('updates references to a renamed entry, and accepts a file that already has the new id', async () => {
  await hub.rename('db', 'main')
  expect(hub.text('trading.yaml')).toBe(
    `${PROJECT.replace('db:', 'main:').replace('/db', '/main')}renamed:\n  connections:\n    db: main\n`,
  )
  await hub.put('trading.yaml', PROJECT).rename('main', 'db')
  expect(await hub.pending()).toEqual([])
})

it('writes a declared entry that is missing from Vault, and restores a version from before a removal', async () => {
  await hub
    .put('trading.yaml', `${PROJECT}secrets:\n  api: { a: { prompt: A }, b: { generate: {} } }\n`)
    .set('trading/api', 'a', CANARY)
  expect(await hub.pending()).toEqual([])
  await hub.remove('whole')
  await hub.add('whole', 'http://other')
  await hub.restore('whole', 1)
  expect(await hub.reveal('whole')).toBe(CANARY)
})

it('rejects bad input with a hint, and changes nothing', async () => {
  chmodSync(join(hub.folder, '.env'), 0o400)
  vi.stubEnv('WHOLE', 'http://x')
  for (const [code, attempt] of [
    ['entry-value', () => hub.add('new', `postgres://app:${CANARY}@db:port`)],
    ['entry-value', () => hub.add('new', `app:${CANARY}`)],
    ['entry-value', () => hub.add('new', `{"conn_type": "http", "extra": "${CANARY}"}`)],
    ['entry-value', () => hub.set('db', 'extra', `["${CANARY}"]`)],
    ['entry-value', () => hub.set('db', 'port', CANARY)],
    ['entry-value', () => hub.change('db', (text) => text + CANARY)],
    ['entry-value', () => hub.change('db', (text) => text.replace('"password"', '"login"'))],
    ['entry-value', () => hub.change('db', (text) => text.replace('"host"', '"server"'))],
    ['entry-value', () => hub.set('db', 'conn_type', null)],
    ['entry-field', () => hub.set('limits', CANARY, 'x')],
    ['entry-exists', () => hub.add('db', 'http://x')],
    ['entry-exists', () => hub.rename('db', 'whole')],
    ['call-wrong', () => hub.add(`http://a:${CANARY}@x`, 'http://x')],
    ['entry-unknown', () => hub.show('../x')],
    ['entry-version', () => hub.restore('db', 9)],
    ['entry-in-use', () => hub.remove('db')],
    ['entry-not-editable', () => hub.set('replica', 'login', 'other')],
    ['entry-decided-elsewhere', () => hub.set('copy', 'password', 'x')],
    ['entry-decided-elsewhere', () => hub.set('whole', 'password', 'x')],
    ['file-unwritable', () => hub.set('db', 'password', 'x')],
  ] as const)
    await expect(attempt(), String(attempt)).rejects.toMatchObject({ code, hint: expect.any(String) })
  vi.stubEnv('WHOLE', undefined)
  expect((await hub.set('db', 'host', 'other', async () => false)).status).toBe('declined')
  expect([hub.text('.env'), hub.text('trading.yaml'), await hub.pending()]).toEqual([ENV, PROJECT, []])
})

it('restores the file when Vault denies the write', async () => {
  const body = { policy: `path "${hub.name}/metadata/*" { capabilities = ["read"] }` }
  const withdraw = async () =>
    (await hub.target.request('PUT', `sys/policies/acl/plenum-${hub.name}-edit`, { body })).status === 204
  await expect(hub.as('edit', () => hub.set('db', 'password', 'x', withdraw))).rejects.toMatchObject({
    code: 'vault-denied',
    method: 'POST',
  })
  expect(hub.text('.env')).toBe(ENV)
})

it("reports a policy that blocks Airflow's access", async () => {
  await hub.target.request('PUT', `sys/policies/acl/plenum-${hub.name}-airflow`, {
    body: { policy: 'path "x" { capabilities = ["read"] }' },
  })
  for (const policy of ['operator', 'review'])
    expect((await hub.as(policy, () => hub.why('db'))).reason).toContain('is not allowed to read')
})

// This is the last test, because the server stays sealed.
it('reports a sealed Vault, and changes no file', async ({ skip }) => {
  skip(!hub.target.embedded, "somebody else's server is not sealed")
  vi.stubEnv('VAULT_MAX_RETRIES', '0')
  const seal = async () => (await hub.target.request('PUT', 'sys/seal')).status === 204
  await expect(hub.set('db', 'password', 'x', seal)).rejects.toMatchObject({ code: 'vault-sealed' })
  expect(hub.text('.env')).toBe(ENV)
  expect((await hub.why('db')).steps[0]).toMatchObject({ status: 'failed', text: expect.stringContaining('sealed') })
})
