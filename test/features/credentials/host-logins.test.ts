/** Tests invitations, what a host's login may do, renewal on a host, and revoking a host. */
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { sensitive } from '../../../src/base/sensitive/index.ts'
import { listCredentials } from '../../../src/core/credentials/inventory.ts'
import { monitorRole } from '../../../src/core/credentials/timer-roles.ts'
import { inSession } from '../../../src/core/entries/find.ts'
import { shareRestore } from '../../../src/core/health/restored.ts'
import { parseInvitation, redeemInvitation } from '../../../src/core/hosts/invitation.ts'
import { createInvitation } from '../../../src/core/hosts/invite.ts'
import { type HostLogin, hostLoginText, readHostLogin } from '../../../src/core/hosts/login-file.ts'
import { hostMetadata } from '../../../src/core/hosts/policy.ts'
import { renewHost } from '../../../src/core/hosts/renew.ts'
import {
  deliveryFile,
  deliveryText,
  parseDetails,
  readDelivery,
} from '../../../src/features/credentials/host/delivery.ts'
import { inviteAirflowHost } from '../../../src/features/credentials/host/invite.ts'
import { renewAirflowHost } from '../../../src/features/credentials/host/renew.ts'
import { silent } from '../../../src/api/index.ts'
import { revocationSteps } from '../../../src/features/revoke/index.ts'
import { listSecretIds, writePolicy } from '../../../src/vault/index.ts'
import { runPlenum } from '../../support/plenum.helper.ts'
import { field } from '../../support/target.helper.ts'
import { TeamsHub, useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()

const signal = new AbortController().signal
const how = { observer: silent, signal }
const DAY = 86_400_000
const newHub = () => new TeamsHub().declare({ teams: 'together' }).up()
const rolePath = (hub: TeamsHub, short: string): string => `auth/approle/role/plenum-${hub.name}-${short}`

async function plenum(hub: TeamsHub, words: string, more: { input?: string; token?: string } = {}) {
  const env = { ...process.env, HOME: hub.folder, VAULT_TOKEN: more.token ?? hub.target.token }
  const { status, stdout, stderr } = await runPlenum(words.split(' '), { cwd: hub.folder, env, input: more.input })
  return { status, stdout, text: stdout + stderr }
}

async function logIn(hub: TeamsHub, role_id: string, secret_id: string): Promise<string | undefined> {
  const answer = await hub.target.request('POST', 'auth/approle/login', { token: '', body: { role_id, secret_id } })
  return answer.status === 200 ? String(field(answer, 'auth', 'client_token')) : undefined
}

/** A host without systemd: what `join` stores, in a folder of the test. */
async function joined(hub: TeamsHub, host: string, role?: string) {
  const { token } = await inviteAirflowHost(hub.open(), { ...how, host, role })
  const { login, details } = await redeemInvitation(parseInvitation(token.reveal(), 'airflow'), signal)
  const folder = mkdtempSync(join(hub.folder, 'host-'))
  const loginFile = join(folder, 'login.json')
  const { files } = parseDetails(details.reveal())
  writeFileSync(loginFile, hostLoginText(login).reveal())
  writeFileSync(deliveryFile(loginFile), deliveryText({ folder, uid: process.getuid?.() ?? 0, files }))
  const read = (name: string): string => readFileSync(join(folder, name), 'utf8')
  const machine = {
    folder,
    loginFile,
    files,
    read,
    change: (change: Partial<HostLogin>) =>
      writeFileSync(loginFile, hostLoginText({ ...readHostLogin(loginFile), ...change }).reveal()),
    renew: (isRestarted = false) =>
      renewHost({ loginFile, folderOf: (short) => join(folder, short), mayRetire: () => isRestarted }, signal),
    /** Makes everything overdue, although Vault reports its time in whole seconds. */
    async age() {
      machine.change({ lifetimeMs: 1 })
      await new Promise((resolve) => setTimeout(resolve, 1100))
    },
    token: async () => String(await logIn(hub, login.roleId, readHostLogin(loginFile).secretId.reveal())),
    airflow: () => [read('airflow/role_id'), read('airflow/secret_id')] as const,
  }
  await machine.renew()
  return machine
}

async function issuedBy(hub: TeamsHub, host: string, short = 'airflow'): Promise<number> {
  const all = await listSecretIds(hub.target.client, 'approle', `plenum-${hub.name}-${short}`)
  return all.filter(({ metadata }) => short.startsWith('host.') || metadata['issuer'] === `host:${host}`).length
}

it("prints an invitation that works once, with the `operator` role's policy", async () => {
  const hub = await newHub()
  const created = await hub.target.request('POST', 'auth/token/create', {
    body: { policies: [`plenum-${hub.name}-operator`] },
  })
  const token = String(field(created, 'auth', 'client_token'))
  expect((await plenum(hub, 'credentials invite --host a.example.com --dry-run --trust')).text).toContain(
    'would write policy',
  )
  expect((await hub.target.request('GET', rolePath(hub, 'host.airflow.a.example.com'))).status).toBe(404)
  const { stdout } = await plenum(hub, 'credentials invite --host a.example.com', { token })
  expect(stdout).toMatch(/^plenum-invitation-1\.\S+\n$/)
  const invitation = parseInvitation(stdout, 'airflow')
  const { login, details } = await redeemInvitation(invitation, signal)
  expect(Buffer.from(stdout.split('.')[1] ?? '', 'base64url').toString()).not.toContain(login.secretId.reveal())
  const { password } = (await hub.read('connections/broker')) as { password: string }
  expect(JSON.stringify(details.reveal())).not.toContain(password)
  await expect(redeemInvitation(invitation, signal)).rejects.toMatchObject({
    code: 'invitation-used',
    hint: expect.stringContaining('somebody else may have'),
  })
  await inviteAirflowHost(hub.open(), { ...how, host: 'a.example.com' })
  expect(await logIn(hub, login.roleId, login.secretId.reveal())).toBeUndefined()
  expect(await hub.plan()).toMatchObject({ changes: [], unmanaged: [] })
  expect((await plenum(hub, 'revoke a.example.com --yes', { token })).status).toBe(0)
})

it('counts a report that only its host can write, until Vault is restored', async () => {
  const hub = await newHub()
  const [own, other] = [await joined(hub, 'a'), await joined(hub, 'b')]
  const [role, path] = [`plenum-${hub.name}-airflow`, `${hub.name}/data/plenum/${hub.name}/hosts/airflow.a/report`]
  const listed = readHostLogin(own.loginFile).lookups.listed.map(({ kind, id }) => `${kind}:${id}`)
  const data = { version: 1, at: Date.now(), everyMs: 600_000, role, listed, cursor: '', findings: [] }
  const write = async (token: string) => (await hub.target.request('POST', path, { token, body: { data } })).status
  const tokens = [await other.token(), await hub.tokenOf('ci'), await hub.tokenOf('airflow'), await own.token()]
  expect(await Promise.all(tokens.map(write))).toEqual([403, 403, 403, 200])
  const status = async () => (await plenum(hub, 'status --json --trust')).stdout
  expect(await status()).toMatch(/lookups succeeded on a [^]*host b has never reported/)
  // A restore is dated to the second.
  await wait(2000)
  await inSession(hub.open(), how, 'change', shareRestore)
  expect(await status()).toMatch(/on a has not read from Vault since the restore[^]*on b has not read/)
  expect((await plenum(hub, 'status --trust')).stdout.match(/^.* last reported/gm)).toEqual(['a last reported'])
})

it('rejects bad input without repeating it', async () => {
  const hub = await newHub()
  for (const [words, message] of [
    ['invite', 'missing --host'],
    ['invite --host A"b', 'invalid --host'],
    ['invite operator --host a', "only for one of Airflow's roles"],
    ['invite --host a --lifetime 1m', 'at least 3m'],
    ['renew airflow --host-login x', 'cannot be combined'],
  ] as const)
    expect(await plenum(hub, `credentials ${words}`)).toMatchObject({
      status: 2,
      text: expect.stringContaining(message),
    })
  const { stdout } = await plenum(hub, 'credentials invite --host a')
  for (const [input, message] of [
    ['', 'no invitation was given'],
    ['made-up-password', 'not an invitation'],
    [stdout.slice(0, -20), 'incomplete'],
    [stdout.replace('-1.', '-2.'), 'newer version'],
  ] as const) {
    const { status, text } = await plenum(hub, 'credentials join --yes', { input })
    expect([status, text]).toEqual([1, expect.stringContaining(message)])
    expect(text).not.toContain('made-up')
  }
  expect(() => parseInvitation(stdout, 'maintenance')).toThrow('is for `plenum credentials join`')
  const roles = [{ name: `plenum-${hub.name}-ci`, short: 'ci' }]
  const order = { purpose: 'maintenance', host: 'a', roles, lifetimeMs: DAY, details: sensitive({}) } as const
  await expect(inSession(hub.open(), how, 'change', (at) => createInvitation(at, order))).rejects.toThrow(
    'cannot obtain',
  )
  hub.declare({ vault: { confined: true } })
  expect((await plenum(hub, 'credentials invite --host a')).text).toContain('administrator-needed')
})

it("limits a host's login to its own roles, under its own name", async () => {
  const hub = await newHub()
  const [host, other] = [await joined(hub, 'a'), await joined(hub, 'b')]
  const token = await host.token()
  const metadata = JSON.stringify(hostMetadata(readHostLogin(host.loginFile)))
  const status = async (path: string, body?: object, as = token) =>
    (await hub.target.request(body === undefined ? 'GET' : 'POST', path, { token: as, ...(body && { body }) })).status
  const issue = (short: string, body: object, as?: string) =>
    status(`${rolePath(hub, short)}/custom-secret-id`, { secret_id: 'made-up-secret-id', ...body }, as)
  const [{ accessor } = { accessor: '' }] = await listSecretIds(
    hub.target.client,
    'approle',
    `plenum-${hub.name}-airflow`,
  )
  const airflowToken = await logIn(hub, ...host.airflow())
  const denied = [
    await status(`${hub.name}/data/airflow/connections/broker`),
    await issue('ci', { metadata }),
    await issue('operator', { metadata }),
    await issue('host.airflow.b', { metadata }),
    await issue('airflow', {}),
    await issue('airflow', { metadata: JSON.stringify(hostMetadata(readHostLogin(other.loginFile))) }),
    await issue('host.airflow.a', { metadata, ttl: '1h' }),
    await status(`${rolePath(hub, 'airflow')}/secret-id`, { metadata }),
    await status(`${rolePath(hub, 'airflow')}/secret-id?list=true`),
    await status(`${rolePath(hub, 'airflow')}/secret-id-accessor/destroy`, { secret_id_accessor: accessor }),
    await status(rolePath(hub, 'host.airflow.a'), { secret_id_ttl: 0 }),
    await issue('airflow', { metadata }, airflowToken),
    await status(`${rolePath(hub, 'airflow')}/secret-id`, {}, airflowToken),
  ]
  expect(denied).toEqual(denied.map(() => 403))
  expect(await issue('airflow', { metadata })).toBe(200)
})

it('keeps the old secret ID until Airflow has restarted, and lets nothing pile up', async () => {
  const hub = await newHub()
  const host = await joined(hub, 'a')
  const [first, firstLogin] = [host.airflow(), readHostLogin(host.loginFile)]
  expect(await host.renew()).toMatchObject({ issued: [], kept: ['airflow'] })
  await host.age()
  expect(await host.renew()).toMatchObject({ issued: ['airflow'], waiting: ['airflow'] })
  await host.age()
  expect(await host.renew()).toMatchObject({ issued: [], waiting: ['airflow'] })
  expect(await logIn(hub, ...first)).toBeDefined()
  expect(await logIn(hub, firstLogin.roleId, firstLogin.secretId.reveal())).toBeUndefined()
  host.change({ lifetimeMs: DAY })
  expect(await renewAirflowHost(host.loginFile, { signal, pids: [] })).toMatchObject({ retired: ['airflow'] })
  expect(await logIn(hub, ...first)).toBeUndefined()
  expect(JSON.parse(host.read('backend_kwargs.json'))).toMatchObject({ secret_id: host.airflow()[1] })
  expect([await issuedBy(hub, 'a'), await issuedBy(hub, 'a', 'host.airflow.a')]).toEqual([1, 1])
})

it('cleans up after a killed run and after a restore, and fails over', async () => {
  const hub = await newHub()
  const host = await joined(hub, 'a')
  const login = readHostLogin(host.loginFile)
  const role = `plenum-${hub.name}-airflow`
  for (const secret_id of ['never-delivered', 'revived'])
    await hub.target.request('POST', `${rolePath(hub, 'airflow')}/custom-secret-id`, {
      body: { secret_id, metadata: JSON.stringify(hostMetadata(login)) },
    })
  host.change({
    vault: { addresses: ['http://127.0.0.1:1', hub.target.address] },
    secretId: sensitive('issued-after-the-backup'),
    previousSecretId: login.secretId,
    tracked: [
      ...login.tracked,
      { role, secretId: sensitive('never-delivered'), state: 'new' },
      { role, secretId: sensitive('never-registered'), state: 'new' },
      { role, secretId: sensitive('revived'), state: 'destroyed' },
    ],
  })
  writeFileSync(`${host.loginFile}.123.new`, '')
  expect(await host.renew()).toMatchObject({ kept: ['airflow'], waiting: [] })
  expect(readdirSync(host.folder)).not.toContain('login.json.123.new')
  expect([await issuedBy(hub, 'a'), await issuedBy(hub, 'a', 'host.airflow.a')]).toEqual([1, 1])
  expect(await logIn(hub, login.roleId, readHostLogin(host.loginFile).secretId.reveal())).toBeDefined()
})

it('replaces the login and credentials of a host that is invited again, without an outage', async () => {
  const hub = await newHub()
  const [old, other] = [await joined(hub, 'a'), await joined(hub, 'b')]
  await inviteAirflowHost(hub.open(), { ...how, host: 'a' })
  await old.renew()
  const rebuilt = await joined(hub, 'a')
  expect(await logIn(hub, ...old.airflow())).toBeDefined()
  for (let run = 0; run < 6; run += 1) await expect(old.renew()).rejects.toMatchObject({ code: 'host-login' })
  expect(readdirSync(old.folder).filter((name) => name.startsWith('plenum-refused-'))).toHaveLength(2)
  expect(await rebuilt.renew(true)).toMatchObject({ retired: ['airflow'] })
  expect(await logIn(hub, ...old.airflow())).toBeUndefined()
  for (const host of [rebuilt, other]) expect(await logIn(hub, ...host.airflow())).toBeDefined()
})

it("delivers the page's login and env_vars, and a team's own role", async () => {
  const projects =
    'shop: { secrets: { api: { key: { generate: {} } } }, env_vars: { API_KEY: { secret: api, field: key } } }'
  const hub = await new TeamsHub().declare({ projects, airflow: { version: '3.3', provider: '4.8' } }).up()
  const [central, team] = [await joined(hub, 'a'), await joined(hub, 'b', 'team-shop')]
  await renewAirflowHost(central.loginFile, { signal, pids: [] })
  expect(JSON.parse(central.read('page_login.json')).secret_id).toBe(central.read('airflow-page/secret_id'))
  expect(readHostLogin(team.loginFile).roles.map(({ short }) => short)).toEqual(['team-shop'])
  expect(team.files.map(({ text }) => text).join()).toContain('env-vars/team-shop')
})

it('shows only a host whose renewal has stopped, also to the monitor', async () => {
  const hub = await newHub()
  const host = await joined(hub, 'a')
  const { name, policy } = monitorRole(hub.open())
  await writePolicy(hub.target.client, name, policy)
  const created = await hub.target.request('POST', 'auth/token/create', { body: { policies: [name] } })
  const token = String(field(created, 'auth', 'client_token'))
  const stateOn = async (day: number) => {
    const { credentials } = await hub.withToken(token, () =>
      listCredentials(hub.open(), { ...how, lastUse: false, now: Date.now() + day * DAY }),
    )
    return credentials.find((one) => one.name === 'host.airflow.a')?.state
  }
  expect([await stateOn(40), await stateOn(70), await stateOn(91)]).toEqual(['valid', 'ending', 'ended'])
  const own = rolePath(hub, 'host.airflow.a')
  expect((await hub.target.request('POST', `${own}/secret-id`, { token, body: {} })).status).toBe(403)
  await hub.target.request('POST', own, { body: { secret_id_ttl: '3m' } })
  await host.age()
  await host.renew()
  expect((await plenum(hub, 'status')).text).not.toMatch(/host\.a|host a has stopped/)
  const body = { secret_id: readHostLogin(host.loginFile).secretId.reveal() }
  await hub.target.request('POST', `${own}/secret-id/destroy`, { body })
  expect(await plenum(hub, 'status')).toMatchObject({ status: 1, text: expect.stringContaining('host a has stopped') })
})

it('revokes one host, again after a restore, until it is invited again', async () => {
  const hub = await newHub()
  const [host, other] = [await joined(hub, 'a'), await joined(hub, 'b')]
  const token = await host.token()
  expect((await plenum(hub, 'revoke host:c --yes')).text).toContain('hosts with a login: a, b')
  expect((await plenum(hub, 'revoke a --drill')).text).toContain('STOPS WORKING')
  expect(await logIn(hub, ...host.airflow())).toBeDefined()
  expect(await plenum(hub, 'revoke a --yes')).toMatchObject({
    status: 0,
    text: expect.stringContaining('may have a token of role airflow'),
  })
  expect(await logIn(hub, ...host.airflow())).toBeUndefined()
  await expect(host.renew()).rejects.toMatchObject({ code: 'host-login' })
  expect(await logIn(hub, ...other.airflow())).toBeDefined()
  expect(await logIn(hub, ...(await joined(hub, 'a')).airflow())).toBeDefined()
  expect((await hub.target.request('GET', 'auth/token/lookup-self', { token })).status).toBe(403)
  await inSession(hub.open(), how, 'change', async (session) => {
    for (const step of await revocationSteps(session, 'role:host.airflow.b')) await step.take()
    for (const name of ['role:host.airflow.later', 'person:later'])
      for (const step of await revocationSteps(session, name)) await step.take()
  })
  expect((await plenum(hub, 'status')).text).toMatch(/host:later may have a token.*broker.*person:later could read/s)
  expect(await logIn(hub, ...other.airflow())).toBeUndefined()
  await joined(hub, 'trading')
  expect((await plenum(hub, 'revoke trading --yes')).text).toContain('host:trading or project:trading')
})

it('issues nothing for a revoked role until the revocation is lifted', async () => {
  const hub = await newHub()
  const host = await joined(hub, 'a')
  expect((await plenum(hub, 'revoke airflow --yes')).text).toContain('host a fetches new credentials')
  expect(await host.renew()).toMatchObject({ issued: [], denied: [{ role: 'airflow' }] })
  expect(await issuedBy(hub, 'a')).toBe(0)
  expect((await plenum(hub, 'credentials invite --host b')).text).toContain('revocation-in-force')
  await plenum(hub, 'revoke airflow --lift --at-once --yes')
  expect(await host.renew()).toMatchObject({ issued: ['airflow'], waiting: [] })
  expect(await logIn(hub, ...host.airflow())).toBeDefined()
})

it("opens a compose host's stored delivery.json", () => {
  const loginFile = join(new TeamsHub().folder, 'login.json')
  writeFileSync(
    deliveryFile(loginFile),
    `{"version":2,"folder":"/var/lib/h/container","uid":1000,"files":[],"compose":{"envFolder":"/etc/h/env","envs":[
      {"project":"shop","role":"project-shop","service":"till","file":"till@shop.env","variables":[
        {"name":"KEY","path":"projects/shop/api","keys":["key"],"isFile":false,"isSecret":true}]}]}}`,
  )
  expect(readDelivery(loginFile).compose.envs).toMatchObject([{ file: 'till@shop.env', variables: [{ name: 'KEY' }] }])
})

it("replaces a runner's secret ID after a third of its life, however long the login lasts", async () => {
  const hub = await newHub()
  await hub.target.request('POST', rolePath(hub, 'ci'), { body: { secret_id_ttl: 12 } })
  const runner = await joined(hub, 'runner', 'ci')
  await new Promise((resolve) => setTimeout(resolve, 5100))
  expect(await runner.renew(true)).toMatchObject({ issued: ['ci'], retired: ['ci'] })
})
