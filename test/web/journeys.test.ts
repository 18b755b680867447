/**
 * The main user journeys in the web UI, using only the keyboard. Runs against the embedded server, Vault or OpenBao.
 */
import { hostname, userInfo } from 'node:os'
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { beforeAll, describe, expect, it } from 'vitest'
import { changePerson } from '../../src/features/people/people.ts'
import type { ServedUi } from '../../src/features/ui/serve.ts'
import { pythonOf } from '../airflow/airflow.helper.ts'
import { startBackend } from '../airflow/backend.helper.ts'
import { field } from '../support/target.helper.ts'
import { TeamsHub, useTeamsTarget } from '../support/teams.helper.ts'
import { AGREEING, CANARY, SERVERS, type Server, serve, useBrowser, visit } from './visitor.helper.ts'

useTeamsTarget()
useBrowser()

let hub: TeamsHub
let ui: ServedUi

async function start(teams: string): Promise<void> {
  hub = new TeamsHub()
    .declare({ teams })
    .edit('host: broker, password: { generate: {} }', 'host: broker, password: { env: BROKER_PASSWORD }')
  writeFileSync(join(hub.folder, '.env'), `BROKER_PASSWORD=${CANARY}-broker\n`)
  ui = await serve((await hub.up()).open())
}

async function as(policy: string, path = 'entries', server: Server = 'local') {
  const body = { policies: [`plenum-${hub.name}-${policy}`], display_name: policy }
  const token = String(field(await hub.target.request('POST', 'auth/token/create', { body }), 'auth', 'client_token'))
  return visit(`${ui.address}/ui/${path}`, { token, server })
}

describe('with `teams: together`', () => {
  beforeAll(() => start('together'))

  it('adds a Postgres connection from a URI, which real Airflow reads', async ({ skip, onTestFinished }) => {
    const person = await as('edit-trading')
    await person.inspects('broker')
    await person.key('n')
    await person.type('Name', 'broker')
    await person.enter('URI or JSON', `postgres://app:${CANARY}@db:port`)
    await person.inspects('does not contain a valid Airflow connection URI')
    await person.enter('URI or JSON', `postgresql://app:${CANARY}%2F%C3%A4@db:5432/orders?sslmode=require`)
    await person.sees('This name already exists')
    await person.enter('Name', 'project_trading_orders')
    await person.sees('Database')
    await person.key('Control+Enter')
    await person.inspects('new connection')
    await person.save(1)
    await person.press('Entries', 'project_trading_orders')
    expect(await hub.read('connections/project_trading_orders', 'airflow')).toEqual({
      conn_type: 'postgres',
      host: 'db',
      port: 5432,
      schema: 'orders',
      login: 'app',
      password: `${CANARY}/ä`,
      extra: { sslmode: 'require' },
    })
    expect(await hub.plan()).toMatchObject({ changes: [], drifted: [] })
    expect(person.reads).toEqual([])

    skip(!existsSync(pythonOf('3.4')), 'Airflow is not installed')
    const airflow = await startBackend('3.4', {
      home: hub.folder,
      sourced: join(hub.folder, '.plenum/airflow.env'),
    })
    onTestFinished(() => airflow.stop())
    expect(JSON.stringify(await airflow.ask('connection', 'project_trading_orders'))).toContain(`${CANARY}/ä`)
  })

  it('shows a read-only user the values, but no controls for editing', async () => {
    await hub.write('connections/project_trading_odd', { conn_type: 'mysql', username: 'app' })
    const person = await as('read-trading')
    const writing = person.page.getByRole('button', { name: /New entry|Paste|Delete\b|Generate|Add|Restore|Rename/ })
    await person.inspects('broker')
    expect([await writing.count(), await person.field('Select broker').isDisabled()]).toEqual([0, true])
    await person.press('Access')
    await person.sees(/^tradingread$/)
    await person.press('Entries', 'broker', 'Reveal Password')
    await person.sees('Hide (')
    expect([await writing.count(), person.reads.length]).toEqual([0, 1])
    await person.press('Hide Password', 'Look it up')
    await person.type('conn_id', 'project_trading_odd')
    await person.press('Look up')
    await person.sees('The entry exists in Vault, but')
    expect(await writing.count()).toBe(0)
  })

  it('explains why a lookup fails, and fixes it', async () => {
    await hub.write('connections/risk_ledger', { conn_type: 'mysql', username: CANARY })
    const person = await as('operator', 'dev/look-up/connection/risk-ledger')
    await person.press('Look up risk_ledger')
    await person.inspects("The conn_id risk_ledger isn't defined")
    expect(person.reads).toEqual([])
    await person.press('Look up')
    await person.sees('with a temporary secret ID')
    await person.press('Open the entry', 'Remove username')
    await person.enter('Login', CANARY)
    await person.save(2)
    await person.press('Look it up', 'Look up')
    await person.sees('Connection risk_ledger was found')
    expect(await hub.read('connections/risk_ledger')).toEqual({ conn_type: 'mysql', login: CANARY })
  })

  it('changes a password, shows who changed it, and restores the previous version', async () => {
    const before = await hub.read('connections/warehouse')
    const person = await as('edit', 'dev/connections/broker')
    await person.inspects('From $BROKER_PASSWORD')
    await person.sees('plenum apply -e dev')
    expect(await person.page.getByRole('textbox').count()).toBe(0)
    await person.press('Entries')
    await person.sees('warehouse')
    for (const key of ['/', ...'wareh', 'ArrowDown', 'Enter']) await person.key(key)
    await person.enter('Password', CANARY)
    await person.save(2)
    expect(await hub.read('connections/warehouse')).toEqual({ ...(before as object), password: CANARY })
    expect(person.reads).toEqual([])
    expect(await hub.plan()).toMatchObject({ changes: [], drifted: [] })
    await person.sees(/^v2token-edit.*web UI: password/)
    await person.press('Restore version 1')
    await person.save(3)
    expect(await hub.read('connections/warehouse')).toEqual(before)
  })

  it('loses nothing when two people save at once', async () => {
    await hub.write('connections/lake', { conn_type: 'http', host: 'old', login: 'old', password: CANARY })
    const [first, second] = [await as('edit', 'dev/connections/lake'), await as('edit', 'dev/connections/lake')]
    await first.type('Host', 'first')
    await first.enter('Login', 'first')
    await second.type('Login', 'second')
    await second.enter('Password', `${CANARY}-second`)
    await first.save(2)
    await second.press('Save version 2')
    await second.inspects('Nothing was saved')
    await second.press('Continue from version 2', 'Theirs', 'Continue from version 2')
    await second.save(3)
    expect(await hub.read('connections/lake')).toEqual({
      conn_type: 'http',
      host: 'first',
      login: 'first',
      password: `${CANARY}-second`,
    })
  })

  it('signs the operator in with a single-use link, and shows who has read access', async () => {
    const link = (await ui.handOver())?.link.reveal() ?? ''
    const person = await visit(link)
    await person.press('Access')
    await person.inspects('Secrets of trading')
    await person.sees(/-project-tradingAppRoleread/)
    await person.type('Search by name, or by an entry’s id or path', 'broker')
    await person.sees(`-airflowAppRolereadplenum-${hub.name}-airflow`)
    expect(await person.page.getByText('-project-trading').count()).toBe(0)
    const late = await visit(link)
    await late.inspects('was already used')
    expect(late.page.url()).not.toContain('#')
  })

  it('records who ran `plenum ui` with an edit, also after a reload', async () => {
    await hub.write('connections/pond', { conn_type: 'http', host: 'old' })
    const person = await visit((await ui.handOver())?.link.reveal() ?? '')
    await person.page.waitForURL((url) => !url.pathname.includes('sign-in'))
    await person.page.goto(`${ui.address}/ui/dev/connections/pond`)
    await person.enter('Host', 'new')
    await person.save(2)
    await person.sees(`${userInfo().username}@${hostname()}`)
    expect(await hub.read('connections/pond')).toMatchObject({ host: 'new' })
  })
})

describe('with `teams: apart`', () => {
  beforeAll(() => start('apart'))

  it('lets a new person see one project, and replace a shared password without reading it', async () => {
    const { link } = await changePerson(
      hub.open(),
      'desk',
      { kind: 'add', role: 'replace', projects: ['trading'] },
      { ...AGREEING, url: ui.address },
    )
    const person = await visit(link?.url.reveal() ?? '')
    await person.type('New password', `${CANARY}-mine`)
    await person.enter('Confirm password', 'another')
    await person.inspects('passwords do not match')
    await person.enter('Confirm password', `${CANARY}-mine`)
    await person.sees('prices')
    expect(await person.page.locator('[data-row]').allInnerTexts()).toEqual([
      'broker',
      'logs',
      'prices',
      'region',
      'symbols',
      'exchange',
    ])
    await person.press('Sign out')
    await person.page.goto(`${ui.address}/ui/dev/projects/analytics/dashboards`)
    await person.type('Username', 'desk')
    await person.enter('Password', 'wrong')
    await person.sees('Wrong username or password')
    await person.enter('Password', `${CANARY}-mine`)
    await person.sees('Project "analytics" not found in your projects')
    await person.press('Entries', 'prices')
    await person.sees('You do not have permission to read the values, but you can replace them')
    await person.enter('Password', CANARY)
    await person.save(2)
    expect(await hub.read('connections/analytics/prices', 'team-analytics')).toMatchObject({
      host: 'prices',
      password: CANARY,
    })
    expect(await hub.plan()).toMatchObject({ changes: [], drifted: [] })
    await person.press('Access')
    await person.sees(/^tradingreplace$/)
  })

  it("runs a lookup as one team's task, and deletes an entry along with its copy", async () => {
    await hub.write('variables/trading/limit', { value: 'older' })
    await hub.edit('symbols: AAPL', 'limit: { external: true, share_with: [analytics] }').up()
    await hub.write('variables/trading/limit', { value: CANARY })
    await hub.apply()
    expect(await hub.read('variables/analytics/limit?version=1')).toEqual({ value: 'older' })
    const person = await as('operator', 'dev/look-up/connection/broker?project=analytics')
    await person.sees('The entry belongs to project trading, which does not share it')
    await person.enter('conn_id', 'logs')
    await person.sees('Connection logs was found')
    await person.press('Entries')
    await person.sees('limit')
    expect(await person.page.getByRole('link', { name: 'limit' }).count()).toBe(1)
    await person.press('limit', 'Delete', 'Delete version 2')
    await person.sees('Version 2 is deleted')
    expect(await hub.read('variables/analytics/limit')).toBe(404)
    expect(await hub.read('variables/analytics/limit?version=1')).toBe(404)
    await person.press('Undelete', 'Undelete version 2')
    await person.sees('Secrets are hidden')
    expect(await hub.read('variables/analytics/limit')).toEqual({ value: CANARY })
  })
})

describe('with a catalog that its team has forged', () => {
  const CONNECTIONS = 'airflow/connections'
  let original: { entries: object[] }

  /** Writes with the CI token of analytics, whose catalog comes first. */
  async function asTeam(path: string, data: object): Promise<void> {
    const token = await hub.tokenOf('ci-analytics')
    expect((await hub.target.request('POST', `${hub.name}/data/${path}`, { token, body: { data } })).status).toBe(200)
  }

  const store = (json: string) => asTeam(`plenum/${hub.name}/catalog/analytics`, { json })
  const forge = (entries: object[], head = {}) =>
    store(JSON.stringify({ ...original, ...head, entries: [...entries, ...original.entries] }))
  const claim = (id: string, team: string, copiesIn: string[] = []) => ({
    kind: 'connection',
    id,
    path: `${CONNECTIONS}/${team}/${id}`,
    copies: copiesIn.map((one) => `${CONNECTIONS}/${one}/${id}`),
    external: true,
    fields: {},
  })

  beforeAll(async () => {
    hub = new TeamsHub().declare()
    ui = await serve((await hub.up()).open())
    const stored = await hub.target.request('GET', `${hub.name}/data/plenum/${hub.name}/catalog/analytics`)
    original = JSON.parse(String(field(stored, 'data', 'data', 'json')))
  })

  it.each(SERVERS)(
    "writes another team's password only to that team, whatever the catalog claims (%s)",
    async (server) => {
      const version = SERVERS.indexOf(server) + 2
      await asTeam(`${CONNECTIONS}/analytics/broker`, { conn_type: 'http' })
      await forge(
        [claim('broker', 'trading', ['analytics']), claim('broker', 'analytics'), claim('fresh', 'analytics')],
        {
          project: 'trading',
          vaultName: 'trading',
          teams: 'together',
          vault: { mount: 'a', connections: `${CONNECTIONS}/analytics`, variables: 'b', projects: 'c' },
        },
      )
      const person = await as('operator', 'dev/connections/broker', server)
      // A local server has the checkout, in which only trading declares the ID.
      await person.sees(
        server === 'local' ? 'Entries / trading / connection' : 'Several teams use this ID: choose one under Entries',
      )
      await person.press('Entries')
      await person.inspects(
        server === 'local' ? 'symbols' : /catalog of project analytics has invalid items.*entry "broker"/,
      )
      await person.press('New entry')
      await person.choose('Project', 'trading')
      await person.enter('Name', 'fresh')
      await person.sees(server === 'local' ? 'Entries / trading / connection' : 'This name already exists')
      await person.key('Escape')
      await person.page.goto(`${ui.address}/ui/entries`)
      await person.sees('symbols')
      await person.press('broker')
      await person.enter('Password', CANARY + server)
      await person.save(version)
      expect(await hub.read('connections/trading/broker')).toMatchObject({ password: CANARY + server })
      expect(await hub.read('connections/analytics/broker')).toEqual({ conn_type: 'http' })
    },
  )

  it.each(SERVERS)("neither replaces nor creates a copy that the team's policy does not cover (%s)", async (server) => {
    const planted = `planted_${server}`
    await asTeam(`${CONNECTIONS}/analytics/logs`, { conn_type: 'http', password: 'mine' })
    await forge([claim('logs', 'analytics', ['shared', 'trading']), claim(planted, 'analytics', ['trading'])])
    const before = await hub.read('connections/shared/logs')
    const person = await as('operator', 'dev/connections/logs?project=analytics', server)
    await person.enter('Password', CANARY)
    await person.save(2 * SERVERS.indexOf(server) + 2)
    expect(await hub.read('connections/analytics/logs')).toMatchObject({ password: CANARY })
    expect([await hub.read('connections/shared/logs'), await hub.read('connections/trading/logs')]).toEqual([
      before,
      before,
    ])
    await person.page.goto(person.page.url().replace('/logs?', `/${planted}?`))
    await person.type('Connection type', 'http')
    await person.enter('Password', CANARY)
    await person.save(1)
    expect(await hub.read(`connections/analytics/${planted}`)).toMatchObject({ password: CANARY })
    expect(await hub.read(`connections/trading/${planted}`)).toBe(404)
  })

  it('shows the other projects if it is damaged, or its folder has a name that cannot be requested', async () => {
    await asTeam('airflow/variables/analytics/.;/x', { value: 'a' })
    await forge([])
    const first = await as('operator', 'entries', 'hosted')
    for (const id of ['symbols', 'warehouse']) await first.sees(id)
    await store('{')
    const person = await as('operator', 'entries', 'hosted')
    await person.sees('The catalog of project analytics is damaged, so the project is not shown')
    await person.sees('symbols')
    expect(await person.page.locator('[data-row]').allInnerTexts()).not.toContain('warehouse')
  })
})

it("leaves no value in the hubs' or Plenum's configuration files, except the original .env files", () => {
  const files = readdirSync(dirname(hub.folder), { recursive: true, withFileTypes: true }).filter((one) => one.isFile())
  const holding = files.filter(({ parentPath, name }) => readFileSync(join(parentPath, name)).includes(CANARY))
  expect(new Set(holding.map(({ name }) => name))).toEqual(new Set(['.env']))
})
