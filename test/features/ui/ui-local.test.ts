/**
 * Tests the checks of a local `plenum ui`. The connections point to an HTTP server that this file starts on 127.0.0.1.
 */
import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer, type IncomingMessage, request, type RequestOptions } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { bringUpHere, openHub, silent } from '../../../src/api/index.ts'
import { testConnections } from '../../../src/features/test/index.ts'
import { type ServedUi, serveUi, type ServeUiOptions } from '../../../src/features/ui/serve.ts'
import type { StatusSection } from '../../../src/hub/formats/status-format.ts'
import { certify } from '../../support/certificate.helper.ts'
import { setValue } from '../../../src/hub/index.ts'
import { agreeing, smallPage, tokenOf } from '../../support/people.helper.ts'
import { TeamsHub, useTeamsTarget } from '../../support/teams.helper.ts'
import { needs } from '../../support/needs.helper.ts'

useTeamsTarget()

const PASSWORD = 'canary-local-password'
const BROKER = 'airflow/connections/trading/broker'
const received: IncomingMessage[] = []
const api = createServer((asked, response) => {
  received.push(asked)
  const isKnown = asked.headers.authorization === `Basic ${btoa(`app:${PASSWORD}`)}`
  if (asked.url !== '/silent') response.writeHead(isKnown ? 200 : 401).end()
})
let hub: TeamsHub
let served: ServedUi
let port: number
let reader: string

async function serve(options: Partial<ServeUiOptions> = {}, open = hub.open()): Promise<ServedUi> {
  return serveUi(open, { ...agreeing(), port: 0, folder: smallPage(hub.folder), ...options })
}

async function another(...given: Parameters<typeof serve>): Promise<ServedUi> {
  const one = await serve(...given)
  onTestFinished(() => one.close())
  return one
}

const connection = (more: object = {}) => ({ conn_type: 'http', host: 'http://127.0.0.1', port, login: 'app', ...more })

beforeAll(async () => {
  await once(api.listen(0, '127.0.0.1'), 'listening')
  ;({ port } = api.address() as AddressInfo)
  const broker = JSON.stringify(connection({ password: { env: 'PASSWORD' } }))
  hub = new TeamsHub().declare({
    projects: `{ trading: { connections: { broker: ${broker} } }, analytics: { variables: { day: monday } } }`,
  })
  writeFileSync(join(hub.folder, '.env'), `PASSWORD=${PASSWORD}\n`)
  await hub.up()
  await hub.write('connections/trading/silent', connection({ host: `http://127.0.0.1:${port}/silent`, port: null }))
  reader = await tokenOf(hub, `plenum-${hub.name}-read`)
  served = await serve()
})
beforeEach(() => void received.splice(0))
afterAll(async () => {
  await served.close()
  api.close().closeAllConnections()
})

type Asking = RequestOptions & { readonly body?: string; readonly token?: string }

function send(path: string, { body = JSON.stringify({ path }), token = reader, headers, ...options }: Asking = {}) {
  const target = { host: '127.0.0.1', port: served.port, path: '/api/dev/test', method: 'POST' }
  return request({ ...target, headers: { 'x-vault-token': token, ...headers }, ...options }).end(body)
}

async function ask(path: string, options?: Asking) {
  const [response] = (await once(send(path, options), 'response')) as [IncomingMessage]
  const body = await text(response)
  expect(body).not.toContain(PASSWORD)
  const parsed = JSON.parse(body)
  return { code: response.statusCode, ...(parsed.result ?? parsed) }
}

it("tests the requested team's entry, even if another team uses the same ID", async () => {
  await hub.write('connections/analytics/broker', connection({ password: `${PASSWORD}-old` }))
  expect(await ask(BROKER)).toMatchObject({ code: 200, status: 'ok', project: 'trading' })
  const failed = { status: 'failed', step: 'login', project: 'analytics' }
  expect(await ask('airflow/connections/analytics/broker')).toMatchObject(failed)
  const command = { ...agreeing(), ids: ['broker'], project: 'analytics', python: false, timeoutMs: 10_000 } as const
  expect((await testConnections(hub.open(), command)).results).toMatchObject([failed])
  for (const path of ['airflow/variables/analytics/day', 'airflow/connections/trading/../analytics/broker', 'other/x'])
    expect(await ask(path)).toMatchObject({ code: 404, errors: [expect.stringContaining('no connection found at')] })
})

it("runs with the request's token, and never with the token of the process", async () => {
  const as = async (role: string) => ask(BROKER, { token: await tokenOf(hub, `plenum-${hub.name}-${role}`) })
  expect(await as('replace-trading')).toMatchObject({
    status: 'untested',
    message: expect.stringContaining('do not have permission to read'),
  })
  expect(await as('edit-analytics')).toMatchObject({ code: 404 })
  for (const token of ['', 'expired']) expect(await ask(BROKER, { token })).toMatchObject({ code: 401 })
  expect(received).toEqual([])
})

it("presents no client certificate from this machine to a connection's host", async ({ skip }) => {
  needs('openssl', skip)
  certify(hub.folder, 'client')
  const cert = ['client.pem', 'client.key'].map((name) => join(hub.folder, name))
  await hub.write('connections/trading/mutual', connection({ password: PASSWORD, extra: { cert } }))
  expect(await ask('airflow/connections/trading/mutual')).toMatchObject({
    status: 'unverified',
    method: 'reachability',
    note: expect.stringContaining('local credentials'),
  })
  expect(received).toEqual([])
})

it('reads no values for the status unless requested, and checks only what the token can access', async () => {
  const log = join(hub.folder, 'audit.log')
  await hub.target.request('PUT', `sys/audit/${hub.name}`, { body: { type: 'file', options: { file_path: log } } })
  onTestFinished(async () => void (await hub.target.request('DELETE', `sys/audit/${hub.name}`)))
  const reads = () => readFileSync(log, 'utf8').match(/"path":"[^"]+\/data\/(?!plenum\/)[^"]+"/g) ?? []
  const status = async (token: string, readsValues: boolean) => {
    const options = { path: '/api/dev/status', token, body: JSON.stringify({ readsValues }) }
    const { sections }: { sections: StatusSection[] } = await ask('', options)
    return Object.fromEntries(sections.map(({ name, state }) => [name, state]))
  }
  const operator = await tokenOf(hub, `plenum-${hub.name}-operator`)
  expect(await status(operator, false)).toMatchObject({ entries: 'ok', drift: 'not-checked', credentials: 'ok' })
  expect(await status(reader, true)).toMatchObject({ entries: 'ok', drift: 'not-checked', credentials: 'not-checked' })
  expect(reads()).toEqual([])
  expect(await status(operator, true)).toMatchObject({ drift: 'ok' })
  expect(reads().join()).toContain(BROKER)
})

it('does not run the command that leads to Airflow, even with consent', async () => {
  const [file, started] = ['plenum.yaml', 'started'].map((name) => join(hub.folder, name))
  onTestFinished(() => void hub.declare())
  const keys = ['environments', 'dev', 'airflow_location']
  writeFileSync(file, setValue(readFileSync(file, 'utf8'), keys, { command: ['sh', '-c', ': >started'] }))
  const open = { ...hub.open(), consent: { obtain: async () => true, isWithheld: () => false } }
  const options = { port: (await another({}, open)).port, token: await tokenOf(hub, `plenum-${hub.name}-operator`) }
  expect(await ask('', { ...options, path: '/api/dev/status', body: '{"readsValues":true}' })).toMatchObject({
    code: 200,
  })
  expect(await ask(BROKER, options)).toMatchObject({ status: 'ok' })
  expect(existsSync(started)).toBe(false)
})

it("lists the entries only of the token's projects", async () => {
  const token = await tokenOf(hub, `plenum-${hub.name}-read-analytics`)
  const answer = JSON.stringify(await ask('', { path: '/api/dev/list', token, body: '{}' }))
  expect([answer.includes('"id":"day"'), answer.includes('trading')]).toEqual([true, false])
})

it('reports no drift for an entry that was never applied, and suggests no overwrite without values', async () => {
  const token = await tokenOf(hub, `plenum-${hub.name}-operator`)
  const drift = async () =>
    JSON.stringify(await ask('', { path: '/api/dev/status', token, body: '{"readsValues":false}' }))
  onTestFinished(async () => void (await hub.apply()))
  await hub.write('variables/analytics/day', { value: 'monday' })
  expect(await drift()).toMatch(/^(?!.*--overwrite).*1 changed in Vault: day/)
  const custom_metadata = { 'managed-by': 'plenum', hub: hub.name, project: 'analytics', source: 'ui' }
  await hub.target.request('POST', `${hub.name}/metadata/airflow/variables/analytics/day`, {
    body: { custom_metadata },
  })
  expect(await drift()).toMatch(/^(?!.*(?:--overwrite|changed in Vault)).*1 not applied: day/)
})

it.each<[number, Asking]>([
  [403, { headers: { host: 'other.example.com' } }],
  [403, { headers: { origin: 'https://other.example.com' } }],
  [403, { headers: { 'sec-fetch-site': 'same-site' } }],
  [403, { headers: { 'sec-fetch-site': 'cross-site' } }],
  [404, { headers: { 'x-forwarded-for': '192.0.2.1' } }],
  [404, { path: '/api/other/test' }],
  [404, { path: '/api/dev/constructor' }],
  [405, { method: 'PUT' }],
  [400, { body: '{' }],
  [400, { body: JSON.stringify({ path: BROKER, python: 'python3' }) }],
  [413, { body: ' '.repeat(4 * 1024 * 1024 + 1) }],
])('responds with %i to bad request %#', async (code, options) => {
  expect([await ask(BROKER, options), received]).toMatchObject([{ code }, []])
})

it('tests no connection when shared with other users', async () => {
  const company = await another({ url: 'https://plenum.example.com' })
  const there = { port: company.port, headers: { host: 'plenum.example.com' } }
  expect([await ask(BROKER, there), received]).toMatchObject([{ code: 404 }, []])
  const site = await ask('', { ...there, method: 'GET', path: '/ui/hub.json', body: '' })
  expect([site.hub, site.isLocal]).toEqual([hub.name, undefined])
})

it('cancels a test when its client disconnects or it times out', async () => {
  const silentPath = 'airflow/connections/trading/silent'
  const waiting = Array.from({ length: 2 }, () => send(silentPath).on('error', () => {}))
  await expect.poll(() => received.length).toBe(2)
  for (const one of waiting) one.destroy()
  // The sockets must close well before the connection test's own 10 s timeout.
  await expect.poll(() => received.every(({ socket }) => socket.destroyed), { timeout: 5000 }).toBe(true)
  await expect.poll(() => ask(BROKER)).toMatchObject({ code: 200 })
  expect(await ask(silentPath, { port: (await another({ timeoutMs: 300 })).port })).toMatchObject({ code: 504 })
})

it('reloads plenum.yaml, but does not send the token to a Vault address that was added later', async () => {
  const file = join(hub.folder, 'plenum.yaml')
  const before = readFileSync(file, 'utf8')
  onTestFinished(() => writeFileSync(file, before))
  writeFileSync(file, before.replace('login: app', 'login: other'))
  expect(await ask(BROKER)).toMatchObject({ status: 'ok', differs: ['login'] })
  received.splice(0)
  writeFileSync(file, before.replace(hub.target.address, `http://127.0.0.1:${port}`))
  expect([await ask(BROKER), received]).toMatchObject([
    { code: 422, errors: [expect.stringContaining('has changed'), expect.stringContaining('restart')] },
    [],
  ])
})

it('needs a token even for a stopped embedded server; VAULT_ADDR affects only the chosen environment', async () => {
  const own = new TeamsHub().declare({
    projects: `trading: { connections: { broker: ${JSON.stringify(connection())} } }`,
  })
  const file = join(own.folder, 'plenum.yaml')
  writeFileSync(
    file,
    readFileSync(file, 'utf8').replace('environments:', 'environments:\n  local: { vault: embedded }'),
  )
  vi.stubEnv('VAULT_ADDR', '')
  const started = await hub.withToken('', () =>
    bringUpHere(openHub({ hub: own.folder, environment: 'local' }, silent), 0, agreeing()),
  )
  await started.close()
  const processEnv = { ...process.env, VAULT_ADDR: hub.target.address }
  const ui = await another({}, openHub({ hub: own.folder, environment: 'dev', processEnv }, silent))
  expect([await ask(BROKER, { port: ui.port, path: '/api/local/test' }), received]).toMatchObject([{ code: 401 }, []])
})
