/** What Airflow's pages show and save with the settings that `plenum run` and `plenum up` give them. */
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { PROJECTS } from '../support/teams.helper.ts'
import { environmentOf, inTurn, MIGRATE, pythonOf, run } from './airflow.helper.ts'
import { hubFolder } from './hub.helper.ts'

const PYTHON = pythonOf('3.4')
const PASSWORD = 'canary-stored-4f1b'
const SHOP = `
shop:
  connections:
    broker: { conn_type: http, host: "https://broker.example.com/${PASSWORD}", port: 81, login: etl, password: { env: BROKER } }
  variables: { mode: fast, deep/level: one }
`
const DONE = expect.stringMatching(/^20\d/)
const BROKER = { connection_id: 'broker', conn_type: 'http', host: `https://broker.example.com/${PASSWORD}`, port: 81 }

type Steps = Record<string, readonly [method: string, path: string, body?: object]>

const addRow = (id: string) =>
  [
    'SQL',
    `INSERT INTO connection (conn_id, conn_type, host, is_encrypted, is_extra_encrypted) VALUES ('${id}', 'http', 'row', 0, 0)`,
  ] as const
const ROWS = ['SQL', 'SELECT conn_id, host FROM connection ORDER BY 1'] as const
const bulk = (action: string, entities: unknown[], more = {}) =>
  ['PATCH', 'connections', { actions: [{ action, entities, ...more }] }] as const
const refused = (reason: string) => expect.stringMatching(new RegExp(`^409 .*${reason}`))
const idsOf = ({ connections = [], variables = [] }) =>
  [...connections, ...variables].map((one) => String(one.connection_id ?? one.key)).sort()

let work: string

beforeAll(async () => {
  work = mkdtempSync(join(tmpdir(), 'plenum-view-'))
  mkdirSync(join(work, 'airflow'))
  const { status, errors } = await run(PYTHON, inTurn(MIGRATE), { env: environmentOf(join(work, 'airflow')) })
  expect(status, errors).toBe(0)
})

afterAll(() => rmSync(work, { recursive: true, force: true }))

function hubWith(projects: string, { top = '', dev = '', airflow = '' } = {}) {
  const hub = hubFolder(mkdtempSync(join(work, 'hub-')))
  const home = join(hub.folder, 'airflow')
  mkdirSync(home)
  cpSync(join(work, 'airflow/airflow.db'), join(home, 'airflow.db'))
  writeFileSync(
    join(hub.folder, 'plenum.yaml'),
    `version: 1\nhub: quay\nairflow: { version: "3.4", provider: "4.8"${airflow} }\n${top}environments:\n  dev: { vault: embedded, airflow_location: { python: ${PYTHON} }${dev} }\nprojects:${projects.replaceAll('\n', '\n  ')}`,
  )
  const env = {
    ...environmentOf(home),
    ...hub.env,
    BROKER: PASSWORD,
    AIRFLOW__CORE__SIMPLE_AUTH_MANAGER_ALL_ADMINS: 'True',
    AIRFLOW__API_AUTH__JWT_SECRET: 'a-signing-key-for-this-test-only-'.repeat(2),
  }
  const plenum = async (...args: string[]): Promise<string> => {
    const { status, out, errors } = await run(process.execPath, [hub.command([])[0], ...args], { cwd: hub.folder, env })
    expect(status, out + errors).toBe(0)
    return out
  }
  const program = (steps: Steps): string[] => {
    writeFileSync(join(hub.folder, 'steps.json'), JSON.stringify(steps))
    return [join(import.meta.dirname, 'view_requests.py'), join(hub.folder, 'steps.json')]
  }
  const outcomesIn = (out: string) => JSON.parse(out.trim().split('\n').at(-1))
  return {
    ...hub,
    plenum,
    underRun: async (steps: Steps, ...flags: string[]) =>
      outcomesIn(await plenum('run', ...flags, '--', PYTHON, ...program(steps))),
    async withSettings(steps: Steps, ...flags: string[]) {
      const settings = JSON.parse(await plenum('airflow', 'config', 'json', ...flags))
      const { status, out, errors } = await run(PYTHON, program(steps), { env: { ...env, ...settings } })
      expect(status, errors).toBe(0)
      return outcomesIn(out)
    },
    verify: () => plenum('run', '--', process.execPath, hub.command([])[0], 'verify', '--trust'),
  }
}

it("saves to a developer's own store without any setting, and links to the web UI", async () => {
  const hub = hubWith(SHOP)
  const tug = ['POST', 'connections', { connection_id: 'tug', conn_type: 'http', password: PASSWORD }] as const
  const got = await hub.underRun({
    created: tug,
    repeated: tug,
    other: ['POST', 'connections', { ...tug[2], password: 'other' }],
    hide: addRow('broker'),
    hiddenRow: ['DELETE', 'connections/broker'],
    entry: ['DELETE', 'connections/broker'],
    list: ['GET', 'connections'],
    rows: ROWS,
    plugins: ['GET', 'plugins'],
  })
  expect(got).toMatchObject({ created: DONE, repeated: DONE, hiddenRow: DONE, rows: [] })
  expect([got.other, got.entry]).toEqual([refused('Vault already has tug'), refused('plenum remove broker')])
  expect(got.list.connections).toMatchObject([{ connection_id: 'broker', login: 'etl' }, { connection_id: 'tug' }])
  expect(got.plugins.plugins.find(({ name }) => name === 'plenum').external_views).toMatchObject([
    { href: 'http://127.0.0.1:8190/ui/dev', url_route: null },
  ])
  expect(await hub.plenum('show', 'tug', '--reveal', 'password')).toContain(PASSWORD)
  expect(await hub.verify()).toContain('pages show Vault and edit it\n')
})

it('refuses a change that the copies for alerts would miss', async () => {
  const hub = hubWith(SHOP, { airflow: ', alerts: [pager, siren, "variable:chat"]' })
  writeFileSync(join(hub.folder, 'chat.txt'), 'old')
  await hub.plenum('add', 'connection', 'pager', '--type', 'http', '--host', 'old', '--yes')
  const add = ['add', 'variable', 'chat', '--from-file', 'chat.txt', '--yes']
  expect(await hub.plenum(...add)).toContain('restart a running Airflow, so that its alerts have chat')
  const http = (id: string, host: string) => ({ connection_id: id, conn_type: 'http', host })
  const got = await hub.underRun({
    edited: ['PATCH', 'connections/pager', http('pager', 'new')],
    variable: ['PATCH', 'variables/chat', { key: 'chat', value: 'new' }],
    created: ['POST', 'connections', http('siren', 'new')],
    same: ['POST', 'connections', http('pager', 'old')],
    otherKind: ['POST', 'connections', http('chat', 'new')],
    pager: ['GET', 'connections/pager'],
  })
  expect(got).toMatchObject({
    edited: refused('plenum edit connection:pager`, and then restart Airflow'),
    variable: refused('plenum set variable:chat`, and then restart Airflow'),
    created: refused('plenum add connection siren`, and then restart Airflow'),
    same: DONE,
    otherKind: DONE,
    pager: { host: 'old' },
  })
})

it("shows Vault's entries read-only without airflow_writes, and keeps rows editable", async () => {
  const hub = hubWith(SHOP, { dev: ', airflow_writes: false' })
  const same = { ...BROKER, login: 'etl', password: PASSWORD }
  const overwrite = { action_on_existence: 'overwrite' }
  const row = (id: string, host: string) => ({ connection_id: id, conn_type: 'http', host })
  const got = await hub.underRun({
    created: ['POST', 'connections', row('dock', 'first')],
    edited: ['PATCH', 'connections/dock', row('dock', 'second')],
    list: ['GET', 'connections'],
    variables: ['GET', 'variables'],
    changed: ['PATCH', 'connections/broker?update_mask=password', { ...same, password: 'canary-typed-77aa' }],
    lessExtra: ['POST', 'connections', { ...same, extra: '{"a": 1}' }],
    deleted: ['DELETE', 'connections/broker'],
    variable: ['PATCH', 'variables/mode', { key: 'mode', value: 'slow' }],
    mixed: bulk('create', [row('lost', 'a'), row('broker', 'a')], overwrite),
    sameNew: ['POST', 'connections', same],
    sameEdit: ['PATCH', 'connections/broker?update_mask=password', same],
    sameVariable: ['POST', 'variables', { key: 'mode', value: 'fast' }],
    sameImport: bulk('create', [row('dock', 'third'), row('pier', 'new'), same], overwrite),
    hide: addRow('broker'),
    hiddenRow: ['DELETE', 'connections/broker'],
    hideAgain: addRow('broker'),
    hiddenRows: bulk('delete', ['broker']),
    rows: ROWS,
    log: ['SQL', 'SELECT extra FROM log'],
  })
  const saved = ['created', 'edited', 'sameNew', 'sameEdit', 'sameVariable', 'sameImport', 'hiddenRow', 'hiddenRows']
  expect(got).toMatchObject({
    ...Object.fromEntries(saved.map((name) => [name, DONE])),
    changed: refused('Not saved.*read-only.*plenum edit connection:broker'),
    lessExtra: refused('read-only'),
    deleted: refused('Not deleted.*plenum remove connection:broker'),
    variable: refused('plenum set variable:mode.*--to-database'),
    mixed: refused('broker'),
    rows: [
      ['dock', 'third'],
      ['pier', 'new'],
    ],
  })
  expect(got.list.connections).toMatchObject([
    { connection_id: 'dock', host: 'second' },
    {
      ...BROKER,
      host: 'https://broker.example.com/***',
      login: '***',
      description: expect.stringContaining('read-only'),
    },
  ])
  expect(got.variables.variables).toMatchObject(['deep/level', 'mode'].map((key) => ({ key, value: '***' })))
  expect(JSON.stringify(got)).not.toContain('canary-')
  expect(await hub.verify()).toContain('pages show Vault, read-only')
})

it("lists all isolated teams' entries read-only, with a login that no team's folder has", async () => {
  const hub = hubWith(PROJECTS, { top: 'teams: apart\n' })
  onTestFinished(() => hub.down())
  await hub.plenum('up', '--detach', '--port', '0')
  const steps: Steps = {
    connections: ['GET', 'connections'],
    variables: ['GET', 'variables'],
    one: ['GET', 'connections/warehouse'],
    changed: ['PATCH', 'connections/warehouse', { connection_id: 'warehouse', conn_type: 'http' }],
    ofTeam: ['TEAM', 'connection:warehouse'],
    ofNone: ['TEAM', 'variable:warehouse'],
  }
  const central = await hub.withSettings(steps, '--for', 'api-server')
  expect([idsOf(central.connections), idsOf(central.variables)]).toEqual([
    ['broker', 'logs', 'prices', 'warehouse'],
    ['day', 'region', 'symbols'],
  ])
  const shown = { one: { conn_type: 'postgres', host: 'warehouse' }, changed: refused('web UI'), ofNone: false }
  expect(central).toMatchObject({ ...shown, ofTeam: true })
  expect(await hub.underRun(steps, '--project', 'trading')).toMatchObject({ ...shown, ofTeam: false })
  const team = join(hub.folder, '.plenum/credentials/dev/team-trading')
  expect(existsSync(join(team, 'page_login.json'))).toBe(false)
  expect(Object.keys(JSON.parse(readFileSync(join(team, 'plugin.json'), 'utf8')))).toEqual(['command', 'uiUrl'])
})
