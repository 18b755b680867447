/** Tests that the rotation timer logs in with its own role, and that no timer is written if it could not log in. */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, assert, beforeAll, expect, it } from 'vitest'
import { parseDocument } from 'yaml'
import { field } from '../../support/target.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'
import { accepts, FIRST, type Provider, RotatingHub, startProvider } from '../../support/rotation.helper.ts'
import { changesOf } from '../../support/preview.helper.ts'
import { useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()

let provider: Provider
let hub: RotatingHub

const SCHEDULE = 'rotate --due --schedule systemd'
const TIMER = 'rotate --due --after 0s --yes'
const plenum = (words: string, token?: string) =>
  runPlenum([...words.split(' '), '-e', 'dev'], {
    cwd: hub.folder,
    env: { HOME: hub.folder, ...(token === undefined ? {} : { VAULT_TOKEN: token }) },
  })

function projects(variables: object = {}): [object, object] {
  const place = { conn_type: 'postgres', host: provider.host, port: provider.port, password: { prompt: 'password' } }
  const rotate = { every: '0s', by: 'postgres', admin: 'dba', users: ['solo'] }
  return [
    { connections: { db: { ...place, login: 'solo', rotate, shared: true } }, variables },
    {
      connections: {
        dba: { ...place, login: 'dba' },
        unknown: { ...place, login: { prompt: 'which user' } },
        other: { ...place, login: 'reader' },
      },
    },
  ]
}

beforeAll(async () => {
  const started = await startProvider('postgres')
  assert(started)
  provider = started
  hub = await new RotatingHub().having(...projects())
})
afterAll(() => provider.stop())

it('writes no timer that cannot log in', async () => {
  for (const words of [SCHEDULE, 'access review --schedule cron', 'credentials renew --schedule systemd'])
    expect(await plenum(words, await hub.tokenOf('ci')), words).toMatchObject({
      status: 1,
      stderr: expect.stringContaining('was not written, because it has no Vault credentials for environment dev'),
    })
  expect(existsSync(join(hub.folder, 'schedule'))).toBe(false)
})

it("lists the timer's role, credentials and files in a dry run", async () => {
  expect(await changesOf(hub, SCHEDULE)).toMatch(
    /^create policy \S+-rotate\ncreate role \S+-rotate\nissue a secret ID .*\nwrite \S+\.service\nwrite \S+\.timer$/,
  )
  expect(await changesOf(hub, 'rotate --due --schedule kubernetes --image plenum:1')).toMatch(/write \S+\.yaml$/)
})

it('lists the rotations and tests in a dry run, and leaves the password valid', async () => {
  expect(await changesOf(hub, 'rotate db')).toMatch(/^generate a new password of connection db, set it for user solo/)
  expect(await changesOf(hub, 'rotate --due')).toMatch(/invalidate the old password .*\ntest connection db/)
  expect(await changesOf(hub, 'rotate --check')).toBe(
    'test connection db against its database or service and record the result',
  )
  expect(await changesOf(hub, 'rotate')).toBe('')
  expect(await accepts(provider, { login: 'solo', password: FIRST })).toBe(true)
})

it('rotates with only its own credentials', async () => {
  const written = await hub.as('operator', (token) => plenum(SCHEDULE, token))
  expect(written).toMatchObject({ status: 0, stderr: expect.not.stringContaining('warning') })
  expect(await plenum(TIMER)).toMatchObject({
    status: 0,
    stdout: expect.stringContaining('db was rotated'),
    stderr: expect.not.stringContaining('warning'),
  })
  const login = await hub.login('db', 'shared')
  expect([login.password === FIRST, await accepts(provider, login)]).toEqual([false, true])
  expect(await hub.pending()).toEqual([])
})

it('may write only rotated entries, and read only their admins and entries that may share the login', async () => {
  const token = await hub.tokenOf('rotate')
  const status = async (method: 'GET' | 'POST', path: string, body?: object) =>
    (await hub.target.request(method, path, { token, body })).status
  const entry = (api: string, path: string) => `${hub.name}/${api}/airflow/connections/${path}`
  const reads = ['dba', 'unknown', 'other'].map((id) => status('GET', entry('data', `platform/${id}`)))
  expect(await Promise.all(reads)).toEqual([200, 200, 403])
  for (const [path, body] of [
    [entry('data', 'platform/dba'), { data: {} }],
    [entry('delete', 'trading/db'), { versions: [1] }],
    [entry('metadata', 'trading/db'), { max_versions: 1 }],
    [`sys/policies/acl/plenum-${hub.name}-rotate`, { policy: '' }],
    [`auth/approle/role/plenum-${hub.name}-rotate/secret-id`, {}],
  ] as const)
    expect(await status('POST', path, body), path).toBe(403)
})

it("gets access for a new rule from the operator's apply, while a pipeline's apply only warns", async () => {
  const [trading, platform] = projects({ key: { generate: {}, rotate: { every: '0s', by: 'generate' } } })
  hub.declare({ projects: JSON.stringify({ trading, platform }) })
  expect(await plenum('apply --yes', await hub.tokenOf('ci'))).toMatchObject({
    status: 0,
    stderr: expect.stringContaining("the rotation timer's policy"),
  })
  expect(await plenum(TIMER)).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('access to entries with new rules'),
  })
  await hub.as('operator', () => hub.apply())
  expect(await plenum(TIMER)).toMatchObject({ status: 0, stdout: expect.stringContaining('key was rotated') })
})

it('warns when apply adds a login of the rotated user that the timer may not read, and fails status', async () => {
  const status = () => plenum('status', hub.target.token)
  expect((await status()).stdout).not.toContain('locks out')
  const [trading, platform] = projects({ dsn: `postgresql://solo@${provider.host}:${provider.port}/postgres` })
  hub.declare({ projects: JSON.stringify({ trading, platform }) })
  expect(await plenum('apply --yes', await hub.tokenOf('ci'))).toMatchObject({
    status: 0,
    stderr: expect.stringMatching(/db must not be rotated.*variable dsn/),
  })
  expect(await status()).toMatchObject({
    status: 1,
    stdout: expect.stringContaining('rotating connection db locks out variable dsn'),
  })
})

it("in the service's copy, respects the entries that a pipeline adds, and follows no target that it changes", async () => {
  const [file, login] = [join(hub.folder, 'plenum.yaml'), join(hub.folder, '.plenum/host.json')]
  const declare = (more: object, host = provider.host, variables = {}) => {
    const [trading, platform] = JSON.parse(JSON.stringify(projects(variables)).replaceAll(provider.host, host))
    hub.declare({
      projects: JSON.stringify({ trading, platform: { connections: { ...platform.connections, ...more } } }),
    })
    const written = parseDocument(readFileSync(file, 'utf8'))
    written.setIn(['environments', 'dev', 'maintenance'], {})
    writeFileSync(file, written.toString())
  }
  const rotateAfter = async (more: object, host?: string, variables?: object) => {
    rmSync(login, { force: true })
    declare(more, host, variables)
    expect(await plenum('apply --yes', await hub.tokenOf('ci'))).toMatchObject({ status: 0 })
    declare({})
    writeFileSync(login, '{}')
    const { stdout, stderr } = await plenum(TIMER)
    return stdout + stderr
  }
  const place = { conn_type: 'postgres', host: provider.host, port: provider.port }
  expect(await rotateAfter({ opaque: { ...place, login: { generate: {} } } })).toContain('db was rotated')
  const stored = await hub.target.request('GET', `${hub.name}/data/plenum/${hub.name}/catalog/_hub/compared`)
  expect(field(stored, 'data', 'data')).toEqual({ version: 1, paths: expect.stringContaining('platform/opaque') })
  const dsn = `postgresql://solo@${provider.host}:${provider.port}/postgres`
  const setDsn = (value: string) =>
    hub.target.request('POST', `${hub.name}/data/airflow/variables/trading/dsn`, { body: { data: { value } } })
  await setDsn(dsn)
  expect(await rotateAfter({}, undefined, { dsn: { external: true } })).toContain('found its login in another entry')
  await setDsn(dsn.replace('solo', 'reader'))
  rmSync(login)
  expect((await plenum('status', hub.target.token)).stdout).toContain('the service does not rotate connection db')
  expect(await rotateAfter({}, undefined, { dsn: { external: true } })).toContain('db was rotated')
  expect(await rotateAfter({}, 'localhost')).toMatch(/the host of connection db in Vault is not what/)
  writeFileSync(join(hub.folder, 'user'), 'solo')
  expect(await rotateAfter({ twin: { ...place, login: { file: 'user' } } })).toMatch(/twin, which may use the same/)
})
