/** AppRole lockout on a real Vault. The tests must run in order, because the first tests enable the auth method. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { connect } from '../../src/core/runtime/connect.ts'
import { endpointOf } from '../../src/core/runtime/endpoint.ts'
import { isApplied, type OperationEvent } from '../../src/api/index.ts'
import { renewCredentials } from '../../src/features/credentials/renew.ts'
import { retireCredentials } from '../../src/features/credentials/retire.ts'
import { lookupSelf, readAuthMounts, readPolicy, writePolicy } from '../../src/vault/index.ts'
import { openSecrets } from '../../src/vault/service.ts'
import { startBetween } from '../support/between.helper.ts'
import { agreeing } from '../support/people.helper.ts'
import { runPlenum } from '../support/plenum.helper.ts'
import { PROGRAMS } from '../support/real-server.helper.ts'
import { field } from '../support/target.helper.ts'
import { TeamsHub, useTeamsTarget } from '../support/teams.helper.ts'

useTeamsTarget()

const PROJECTS = 'shop: { variables: { day: monday }, secrets: { api: { key: { generate: {} } } } }'
const declared = () => new TeamsHub().declare({ teams: 'together', projects: PROJECTS })
const isOff = async ({ target }: TeamsHub) => (await readAuthMounts(target.client)).get('approle/')?.isLockoutDisabled
const held = (hub: TeamsHub, role: string) => ({
  role_id: readFileSync(hub.file(role, 'role_id'), 'utf8'),
  secret_id: readFileSync(hub.file(role, 'secret_id'), 'utf8'),
})
const logIn = async ({ target }: TeamsHub, body: object) =>
  (await target.request('POST', 'auth/approle/login', { token: '', body })).status

async function failFiveTimes(hub: TeamsHub): Promise<void> {
  for (let tries = 0; tries < 5; tries += 1) await logIn(hub, { ...held(hub, 'airflow'), secret_id: 'retired' })
}

async function tokenWith({ target }: TeamsHub, policy: string): Promise<string> {
  return String(
    field(await target.request('POST', 'auth/token/create', { body: { policies: [policy] } }), 'auth', 'client_token'),
  )
}

async function plenum(hub: TeamsHub, words: string, more: NodeJS.ProcessEnv = {}) {
  const env = { ...process.env, HOME: hub.folder, STATE_DIRECTORY: hub.folder, ...more }
  const { status, stdout, stderr } = await runPlenum(words.split(' '), { cwd: hub.folder, env })
  return { status, text: stdout + stderr }
}

async function warningsOfApply(hub: TeamsHub, token: string): Promise<unknown[]> {
  const codes: unknown[] = []
  const observer = { tell: (event: OperationEvent) => void (event.kind === 'warning' && codes.push(event.code)) }
  expect(isApplied(await hub.withToken(token, () => hub.apply({ observer })))).toBe(true)
  return codes
}

it("disables lockout on an auth method that it enables, even with only the `operator` role's policy", async () => {
  const hub = await declared().up()
  await failFiveTimes(hub)
  expect(await logIn(hub, held(hub, 'airflow'))).toBe(200)
  await renewCredentials(hub.open(), { ...agreeing(), roles: ['airflow'] })
  expect((await retireCredentials(hub.open(), ['airflow'], agreeing())).steps.join()).not.toContain('lock')
  await hub.target.request('DELETE', 'sys/auth/approle')
  expect(await warningsOfApply(hub, await tokenWith(hub, `plenum-${hub.name}-operator`))).toEqual([])
  expect(await isOff(hub)).toBe(true)
})

it('only warns if the operator may not turn lockout off', async () => {
  const hub = await declared().up()
  const name = `plenum-${hub.name}-operator`
  const rules = (await readPolicy(hub.target.client, name))?.split('\n\n') ?? []
  await writePolicy(
    hub.target.client,
    name,
    rules.filter((rule) => !/\/tune|locked-users|identity\/entity/.test(rule)).join('\n\n'),
  )
  await hub.target.request('DELETE', 'sys/auth/approle')
  expect(await warningsOfApply(hub, await tokenWith(hub, name))).toEqual(['credentials-lockout-on'])
  expect(await isOff(hub)).toBeUndefined()
})

it('leaves an existing method alone, warns before `retire` prompts, and prints working unlock commands', async () => {
  const hub = await declared().up()
  expect(await isOff(hub)).toBeUndefined()
  const operator = { VAULT_TOKEN: await tokenWith(hub, `plenum-${hub.name}-operator`) }
  await renewCredentials(hub.open(), { ...agreeing(), roles: ['airflow'] })
  expect((await plenum(hub, 'credentials retire airflow', operator)).text).toMatch(
    /may lock the role.*apply-unconfirmed/s,
  )
  const { address, token } = hub.target
  const shell = { ...process.env, HOME: hub.folder, VAULT_ADDR: address, VAULT_TOKEN: token, PROGRAM: PROGRAMS.vault }
  for (const [words, env] of [
    ['why day', operator],
    ['verify', operator],
    ['verify', { VAULT_TOKEN: '' }],
    ['credentials', operator],
    ['status --json', operator],
  ] as const) {
    await failFiveTimes(hub)
    const { status, text } = await plenum(hub, words, env)
    const [unlock = 'false'] = /vault write[^`]+/.exec(text.replaceAll('\\"', '"')) ?? []
    expect([status, text.includes(held(hub, 'airflow').role_id)], words).toEqual([1, false])
    expect(text).not.toContain('plenum up')
    execFileSync('sh', ['-c', `vault() { command "$PROGRAM" "$@"; }; ${unlock}`], { env: shell })
    expect(await logIn(hub, held(hub, 'airflow')), words).toBe(200)
  }
})

/** Creates a hub behind a proxy that counts rejected logins. */
async function counted(vault: object = {}) {
  const hub = await declared().up()
  const seen = { logins: 0 }
  const between = await startBetween(
    hub.target.address,
    ({ url, status }) => void (url.endsWith('/login') && status !== 200 && (seen.logins += 1)),
  )
  onTestFinished(() => between.close())
  hub.declare({ vault: { address: between.address, ...vault } })
  return { hub, seen, address: between.address }
}

it('sends a rejected secret ID only once, however often a supervisor restarts the process', async () => {
  const { hub, seen, address } = await counted()
  const good = held(hub, 'project-shop')
  mkdirSync(dirname(hub.file('monitor', 'role_id')))
  writeFileSync(hub.file('monitor', 'role_id'), held(hub, 'ci').role_id)
  for (const role of ['project-shop', 'monitor']) writeFileSync(hub.file(role, 'secret_id'), 'retired')
  const env = { VAULT_TOKEN: '', VAULT_ADDR: address }
  const exec = `exec --restart --credentials ${dirname(hub.file('project-shop', 'role_id'))} -- true`
  for (const words of [exec, 'monitor --once']) {
    seen.logins = 0
    await plenum(hub, words, env)
    const { status, text } = await plenum(hub, words, env)
    expect([status, seen.logins], words).toEqual([1, 1])
    expect(text).toContain(`delete ${join(hub.folder, 'plenum-refused-')}`)
  }
  writeFileSync(hub.file('project-shop', 'secret_id'), good.secret_id)
  expect((await plenum(hub, exec, env)).status).toBe(0)
})

it('stops a running service from locking its role, and picks up its new secret ID immediately', async () => {
  const hub = await declared().up()
  const role = `auth/approle/role/plenum-${hub.name}-project-shop`
  await hub.target.request('POST', role, { body: { token_num_uses: 1 } })
  const good = held(hub, 'project-shop')
  const [onError, onChange] = [vi.fn(), vi.fn()]
  const credentials = dirname(hub.file('project-shop', 'role_id'))
  const secrets = await openSecrets({ credentials, env: { TMPDIR: hub.folder }, refreshMs: 5, onError, onChange })
  onTestFinished(() => secrets.close())
  writeFileSync(hub.file('project-shop', 'secret_id'), 'retired')
  await expect.poll(() => onError.mock.calls.length, { timeout: 20_000 }).toBeGreaterThan(10)
  expect(await logIn(hub, good)).toBe(200)
  const { mount, path } = JSON.parse(readFileSync(join(credentials, 'service.json'), 'utf8'))
  await hub.target.request('POST', `${mount}/data/${path}/api`, { body: { data: { key: 'new' } } })
  writeFileSync(hub.file('project-shop', 'secret_id'), good.secret_id)
  await expect.poll(() => secrets.get('api', 'key'), { timeout: 20_000 }).toBe('new')
})

it('stops the monitor from locking its role, and picks up its new secret ID immediately', async () => {
  const { hub, seen } = await counted()
  await plenum(hub, 'monitor setup', { VAULT_TOKEN: hub.target.token })
  seen.logins = 0
  const good = held(hub, 'monitor')
  writeFileSync(hub.file('monitor', 'secret_id'), 'retired')
  vi.stubEnv('STATE_DIRECTORY', hub.folder)
  const open = hub.open()
  const start = async () => connect(open, { as: 'monitor', endpoint: await endpointOf(open), env: {} })
  const clients = [await start(), await start()]
  onTestFinished(async () => void (await Promise.all(clients.map((client) => client.close()))))
  for (const client of [...clients, ...clients]) await expect(lookupSelf(client)).rejects.toMatchObject({ status: 400 })
  expect(seen.logins).toBe(1)
  writeFileSync(hub.file('monitor', 'secret_id'), good.secret_id)
  for (const client of clients) expect((await lookupSelf(client)).policies).toContain(`plenum-${hub.name}-monitor`)
})

it("tries the operator's rejected login only once, however many roles `verify` has to diagnose", async () => {
  const { hub, seen } = await counted({ auth: { approle: { role_id: { env: 'ROLE' }, secret_id: { env: 'SECRET' } } } })
  for (const role of ['airflow', 'project-shop']) writeFileSync(hub.file(role, 'secret_id'), 'retired')
  const { status } = await plenum(hub, 'verify', { VAULT_TOKEN: '', ROLE: held(hub, 'ci').role_id, SECRET: 'retired' })
  // The operator and the two roles.
  expect([status, seen.logins]).toEqual([1, 3])
})
