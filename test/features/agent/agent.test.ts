/**
 * Tests `plenum agent` as a process that has only a credential folder. Runs against the embedded server, or any Vault
 * or OpenBao.
 */
import { once } from 'node:events'
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { type IncomingMessage, request, type RequestOptions } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { beforeAll, expect, it, type TestContext, vi } from 'vitest'
import { parse, stringify } from 'yaml'
import { isForAgent } from '../../../src/airflow/settings.ts'
import { silent } from '../../../src/api/index.ts'
import { configureAirflow } from '../../../src/features/lifecycle/airflow-config.ts'
import { acceptRisk } from '../../../src/features/revoke/accept.ts'
import { liftRevocation } from '../../../src/features/revoke/lift.ts'
import { revoke } from '../../../src/features/revoke/revoke.ts'
import { generateSecretId } from '../../../src/vault/index.ts'
import { startChild } from '../../airflow/child.helper.ts'
import { freePort } from '../../ports.helper.ts'
import { startBetween } from '../../support/between.helper.ts'
import { agreeing } from '../../support/people.helper.ts'
import { TeamsHub, useTeamsTarget } from '../../support/teams.helper.ts'
import { PLENUM_MAIN, runPlenum } from '../../support/plenum.helper.ts'
import { embeddedOnly } from '../../support/target.helper.ts'

useTeamsTarget()

const CANARY = 'planted-agent-canary'
const ROLE = 'team-trading'
const KEY = 'variables/trading/key'
const BROKER = 'connections/trading/broker'
const SYMBOLS = 'variables/trading/symbols'

const soon = (check: () => unknown) => vi.waitFor(check, { timeout: 60_000, interval: 100 })

/**
 * Creates a separate hub and worker for one test. The tests mostly wait for the agent's timers, so they run
 * concurrently.
 */
async function newWorker({ onTestFinished }: TestContext) {
  const hub = new TeamsHub().declare()
  const port = await freePort()
  const declared = parse(readFileSync(join(hub.folder, 'plenum.yaml'), 'utf8'))
  declared.environments.dev.agent = { refresh: '1s', ports: { [ROLE]: port } }
  writeFileSync(join(hub.folder, 'plenum.yaml'), stringify(declared))
  await hub.up()
  await hub.write(KEY, { value: CANARY })
  const link = { isAway: false, seen: [] as string[] }
  const between = await startBetween(hub.target.address, ({ url }) => {
    if (link.isAway) throw new Error('the connection breaks')
    link.seen.push(url)
  })
  const worker = join(hub.folder, 'worker')
  cpSync(hub.file(ROLE, ''), worker, { recursive: true })
  const file = join(worker, 'agent.json')
  writeFileSync(file, readFileSync(file, 'utf8').replace(hub.target.address, between.address))
  onTestFinished(() => between.close())
  const token = readFileSync(join(worker, 'client_token'), 'utf8')

  const stores = () => readdirSync(worker).filter((name) => name.endsWith('.store'))
  const logins = () => link.seen.filter((url) => url.endsWith('/login')).length

  async function start({ args = [] as string[], home = 'home', shell = '' } = {}) {
    const command = [process.execPath, PLENUM_MAIN, 'agent', '--credentials', worker, ...args]
    // Give each agent a new state folder. Whether the previous agent recorded a rejected login depends on when it was
    // killed.
    const state = mkdtempSync(join(hub.folder, 'state-'))
    const env = { HOME: join(hub.folder, home), STATE_DIRECTORY: state, VAULT_ADDR: `http://127.0.0.1:${port}` }
    const child = startChild('sh', ['-c', `${shell} exec "$@"`, 'sh', ...command], { cwd: '/', env })
    onTestFinished(async () => {
      await child.stop()
      for (const secret of [CANARY, token]) expect(child.said()).not.toContain(secret)
    })
    const says = (part: string | RegExp) => soon(() => expect(child.said()).toMatch(part))
    await says(/serving plenum-|cannot listen|agent-folder/)
    const kill = async () => {
      child.process.kill('SIGKILL')
      await once(child.process, 'close')
    }
    return { ...child, says, kill, state }
  }

  /** Sends a request to the agent. `path` is relative to `airflow/` unless it starts with a slash. */
  async function ask(path: string, options: RequestOptions = {}) {
    const whole = path.startsWith('/') ? path : `/v1/${hub.name}/data/airflow/${path}`
    const sent = request({
      host: '127.0.0.1',
      port,
      path: whole,
      agent: false,
      headers: { 'x-vault-token': token },
      ...options,
    })
    const [response] = (await once(sent.end(), 'response')) as [IncomingMessage]
    return { status: response.statusCode, age: response.headers.age, text: await text(response) }
  }

  const statuses = (...paths: string[]) => Promise.all(paths.map(async (path) => (await ask(path)).status))
  return { hub, worker, port, link, stores, logins, start, ask, statuses, token }
}

// Apply one hub first, which enables AppRole for all the concurrent tests.
beforeAll(async () => void (await new TeamsHub().declare().apply()))

it.concurrent('does not serve entries removed before an outage, even if unrequested since, or after a kill', async (context) => {
  const { hub, worker, link, stores, start, ask, statuses } = await newWorker(context)
  const agent = await start()
  expect(await statuses(KEY, BROKER, SYMBOLS)).toEqual([200, 200, 200])
  await revoke(hub.open(), 'connection:broker', agreeing())
  await hub.target.request('DELETE', `${hub.name}/data/airflow/${SYMBOLS}`)
  link.seen = []
  await soon(() => expect(link.seen.filter((url) => url.endsWith(KEY)).length).toBeGreaterThan(2))
  link.isAway = true
  await agent.says('Vault is unavailable')
  const all = [KEY, BROKER, SYMBOLS, `${KEY}?version=1`, 'variables/trading/other']
  expect(await statuses(...all)).toEqual([200, 403, 404, 503, 503])
  await agent.kill()

  const again = await start()
  expect(await statuses(...all)).toEqual([200, 403, 404, 503, 503])
  const old = await ask(KEY)
  expect(JSON.parse(old.text)).toMatchObject({
    data: { data: { value: CANARY } },
    warnings: [expect.stringContaining(`${old.age} s old`)],
  })
  await again.says(`${KEY} from the cache`)
  expect(await again.stop()).toBe(0)
  expect(readFileSync(join(worker, String(stores()[0])), 'latin1')).not.toMatch(/planted|trading/)

  await (await start({ home: 'elsewhere' })).says('another machine')
  expect(await statuses(KEY)).toEqual([503])
})

it.concurrent('picks up a renewed secret ID, clears the cache of a revoked role, and recovers without a lockout', async (context) => {
  const { hub, worker, link, logins, start, ask, statuses } = await newWorker(context)
  const agent = await start()
  const renewed = await generateSecretId(hub.target.client, 'approle', `plenum-${hub.name}-${ROLE}`, {})
  writeFileSync(join(worker, 'secret_id'), renewed.secretId.reveal())
  expect([await statuses(KEY), logins()]).toEqual([[200], 2])
  await revoke(hub.open(), 'trading', agreeing())
  expect(await statuses(BROKER)).toEqual([403])
  // The agent may have logged in after access was denied but before its secret ID was destroyed. Changing the secret ID
  // makes it log in again immediately.
  appendFileSync(join(worker, 'secret_id'), '0')
  await ask(SYMBOLS)
  await agent.says('has cleared its cache')
  expect(JSON.parse((await ask('/v1/sys/health')).text).agent).toMatchObject({ vault: 'shut-out', kept: 0 })
  await agent.kill()
  link.isAway = true
  const again = await start()
  expect(await statuses(KEY)).toEqual([503])
  link.seen = []
  link.isAway = false
  await again.says('has cleared its cache')
  await new Promise((resolve) => setTimeout(resolve, 3000))
  expect([await statuses(KEY), logins()]).toEqual([[403], 1])
  const ages = readdirSync(again.state)
    .filter((name) => name.startsWith('plenum-refused-'))
    .map((name) => Date.now() - statSync(join(again.state, name)).mtimeMs)
  expect(ages[0], 'the age that other commands see for the rejection').toBeLessThan(15 * 60_000)

  await acceptRisk(hub.open(), 'trading', agreeing())
  await liftRevocation(hub.open(), 'trading', { ...agreeing(), atOnce: true })
  await hub.up()
  for (const name of ['role_id', 'secret_id']) cpSync(hub.file(ROLE, name), join(worker, name))
  await soon(async () => expect(await statuses(KEY)).toEqual([200]))
})

it.concurrent('forwards only reads, rejects browser requests, and does not start twice', async (context) => {
  const { hub, port, link, start, ask, token } = await newWorker(context)
  expect((await start()).said()).not.toContain('agent-loopback')
  await (await start()).says('already in use, possibly by another agent')
  link.seen = []
  const withHeader = (name: string, value: string) => ({
    headers: { 'x-vault-token': token, [name]: value },
  })
  for (const [status, path, options] of [
    [405, KEY, { method: 'DELETE' }],
    [405, '/v1/auth/token/renew-self', { method: 'POST' }],
    [403, '/v1/sys/mounts', {}],
    [400, '%2e%2e/..%2f../auth/token/lookup-self', {}],
    [400, '%zz', {}],
    [400, `${KEY}?list=true`, {}],
    [403, KEY, { headers: {} }],
    [403, KEY, withHeader('host', `localhost.example.com:${port}`)],
    [403, KEY, withHeader('origin', 'null')],
    [403, KEY, withHeader('sec-fetch-site', 'cross-site')],
    [403, KEY, withHeader('x-vault-namespace', 'other')],
    [400, KEY, withHeader('x-vault-wrap-ttl', '1m')],
    [200, '/v1/auth/token/lookup-self', {}],
  ] as const)
    expect((await ask(path, options)).status, path).toBe(status)
  expect(link.seen).toEqual([])
  expect((await ask('variables/analytics/day', withHeader('accept', '*/*'))).status).toBe(403)

  for (const format of ['env', 'compose', 'pod'] as const) {
    const config = await configureAirflow(hub.open(), { format, project: 'trading', observer: silent })
    expect(config.text).toContain(`127.0.0.1:${port}`)
    expect(new Set(config.text.match(/credentials\/[\w/.-]+/g))).toEqual(
      new Set([`credentials/dev/${ROLE}/client_token`]),
    )
    expect(config.text).not.toContain(token)
    const kwargs = config.settings.find(({ key }) => key === 'backend_kwargs')?.value
    expect(isForAgent(JSON.parse(String(kwargs)))).toBe(true)
  }
})

const sending = (token: string) => ({ headers: { 'x-vault-token': token } })

it.concurrent('answers only clients with its token, also from the cache, and does not start without one', async (context) => {
  const { hub, worker, link, start, ask, statuses, token } = await newWorker(context)
  for (const name of ['agent_token', 'client_token']) expect(statSync(hub.file(ROLE, name)).mode & 0o777).toBe(0o600)
  const agent = await start()
  const expectRefusals = async () => {
    const wrong = ['ignored-by-plenum-agent', token.slice(0, -1), `${token}0`, hub.target.token].map(sending)
    for (const options of [...wrong, { headers: { 'x-vault-request': 'true' } }])
      for (const path of [KEY, '/v1/auth/token/lookup-self'])
        expect(await ask(path, options)).toMatchObject({ status: 403, text: expect.not.stringContaining(CANARY) })
    expect(await statuses(KEY)).toEqual([200])
  }
  expect(await statuses(KEY)).toEqual([200])
  await expectRefusals()
  rmSync(join(worker, 'agent_token'))
  link.isAway = true
  await agent.says('Vault is unavailable')
  await expectRefusals()
  await agent.stop()
  await (await start()).says('[agent-folder]')
})

it.concurrent('keeps serving the clients of an installed agent until its folder is given the token', async (context) => {
  const { hub, worker, start, ask } = await newWorker(context)
  // The folder of an agent that was set up without a token.
  for (const folder of [worker, hub.file(ROLE, '')]) {
    for (const name of ['agent_token', 'client_token']) rmSync(join(folder, name))
    const { requiresToken: _, ...rest } = JSON.parse(readFileSync(join(folder, 'agent.json'), 'utf8'))
    writeFileSync(join(folder, 'agent.json'), JSON.stringify(rest))
  }
  const plenum = (line: string) =>
    runPlenum(line.split(' '), { cwd: hub.folder, env: { HOME: hub.folder, VAULT_TOKEN: hub.target.token } })
  await (await start()).says('[agent-loopback]')
  expect(await plenum(`agent --role ${ROLE} --schedule systemd`)).toMatchObject({
    status: 1,
    stderr: expect.stringContaining('[agent-loopback]'),
  })

  await hub.up()
  expect(existsSync(hub.file(ROLE, 'agent_token'))).toBe(false)
  expect(await plenum('status')).toMatchObject({ status: 1, stdout: expect.stringContaining('agent_token') })
  const clients = ['ignored-by-plenum-agent', readFileSync(hub.file(ROLE, 'client_token'), 'utf8')]
  const statuses = () => Promise.all(clients.map(async (one) => (await ask(KEY, sending(one))).status))
  expect(await statuses()).toEqual([200, 200])

  for (const folder of [worker, hub.file(ROLE, '')]) cpSync(hub.file(ROLE, 'client_token'), join(folder, 'agent_token'))
  await soon(async () => expect(await statuses()).toEqual([403, 200]))
  await hub.up()
  expect(readFileSync(hub.file(ROLE, 'client_token'), 'utf8')).toBe(clients[1])
  expect((await plenum('status')).stdout).not.toContain('agent_token')
})

embeddedOnly(() => {
  it.concurrent('takes over the socket of a killed agent, and leaves no outdated store on a full disk', async (context) => {
    const { hub, link, stores, start, ask } = await newWorker(context)
    mkdirSync(join(hub.folder, 'run'))
    const socketPath = join(hub.folder, 'run/v')
    const args = ['--socket', socketPath]
    const first = await start({ args })
    expect(statSync(socketPath).mode & 0o777).toBe(0o600)
    await (await start({ args })).says('already in use, possibly by another agent')
    expect((await ask(KEY, { socketPath, headers: {} })).status).toBe(412)
    expect((await ask(KEY, { socketPath, ...sending('any') })).text).toContain(CANARY)
    await soon(() => expect(stores()).toHaveLength(1))
    await first.kill()

    const full = await start({ args: [...args, '--socket-mode', '660'], shell: 'ulimit -f 0;' })
    await full.says('the cache is only in memory')
    expect([statSync(socketPath).mode & 0o777, stores()]).toEqual([0o660, []])
    await ask(KEY, { socketPath })
    link.isAway = true
    await full.says('Vault is unavailable')
    expect((await ask(KEY, { socketPath })).text).toContain(CANARY)
  })
})
