/** The entry list: what it shows, how fresh the data is, and how many requests it makes. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { nextRotation } from '../../src/features/ui/routes/rotation.ts'
import { changeListPath, type EntryIndex, indexPath, type RotationState } from '../../src/hub/formats/entry-index.ts'
import { type Between, startBetween } from '../support/between.helper.ts'
import { field } from '../support/target.helper.ts'
import { TeamsHub, useTeamsTarget } from '../support/teams.helper.ts'
import { CANARY, serve, useBrowser, visit, type Visitor, SERVERS, type Server, signInAt } from './visitor.helper.ts'

useTeamsTarget()
useBrowser()

const SEARCH = 'Name, type, host, person or DAG'
const POSTGRES = { conn_type: 'postgres', host: 'orders.internal', port: 5432, password: CANARY }
const PROJECTS = `
trading:
  connections:
    broker: { conn_type: http, host: broker, password: { generate: {} }, rotate: { by: hand, every: 90d } }
    orders: { external: true }
    ledger: { external: true }
  variables: { symbols: AAPL }
analytics:
  connections:
    warehouse: { conn_type: redshift, host: warehouse, password: { generate: {} } }
`

let hub: TeamsHub
let address: string
let between: Between
/** The requests that Vault got since the last sign-in. */
const asked: string[] = []
/** Disables `detailed-metadata`, so that every server responds as HashiCorp Vault does. */
let isPlain = false

const post = async (path: string, body: object) =>
  expect((await hub.target.request('POST', `${hub.name}/${path}`, { body })).status).toBeLessThan(300)
const store = (path: string, record: unknown) => post(`data/${path}`, { data: { json: JSON.stringify(record) } })

beforeAll(async () => {
  hub = new TeamsHub()
  between = await startBetween(
    hub.target.address,
    ({ url }) => void asked.push(url),
    (_, url) => (isPlain && url.includes('/detailed-metadata/') ? 404 : undefined),
  )
  hub.declare({ teams: 'together', projects: PROJECTS, vault: { address: between.address } })
  mkdirSync(join(hub.folder, 'dags'))
  for (const dag of ['daily_load', 'hourly_sync']) {
    const tasks = '    Operator(task_id="a", conn_id="orders")\n    Operator(task_id="b", conn_id="orders")\n'
    writeFileSync(join(hub.folder, `dags/${dag}.py`), `from airflow.sdk import DAG\n\nwith DAG("${dag}"):\n${tasks}`)
  }
  const lookups = 'BaseHook.get_connection(name()), BaseHook.get_connection("crm")'
  writeFileSync(
    join(hub.folder, 'dags/copy.py'),
    `from airflow.sdk import DAG\n\nwith DAG("postgres_copy"):\n    ${lookups}, Variable.get("symbols")\n`,
  )
  await hub.apply()
  for (const id of ['orders', 'ledger', 'project_trading_scratch', 'retired'])
    await hub.write(`connections/${id}`, POSTGRES)
  await post('delete/airflow/connections/retired', { versions: [1] })
  await hub.up()
  ;({ address } = await serve(hub.open()))
})
afterAll(() => between.close())

/** Opens the list, signed in with `policy`. */
async function as(policy: string, server: Server = 'local'): Promise<Visitor> {
  const body = { policies: [`plenum-${hub.name}-${policy}`], display_name: policy }
  const token = String(field(await hub.target.request('POST', 'auth/token/create', { body }), 'auth', 'client_token'))
  asked.length = 0
  const person = await signInAt(server, await visit(`${address}/ui/entries`), token)
  await person.sees('Versions as of')
  return person
}

const names = ({ page }: Visitor) => page.locator('[data-row]').allInnerTexts()
const cell = ({ page }: Visitor, id: string, column: string) =>
  page.locator(`[role=row]:has([data-row][title="${id}"]) .${column}`).innerText()
/** Returns the IDs of the entries that Vault was asked about individually, in one part of its API. */
const askedFor = (api: 'data' | 'metadata' | 'subkeys') =>
  asked.flatMap((url) => new RegExp(`/${api}/airflow/\\w+/(?:trading/)?(\\w+)$`).exec(url)?.[1] ?? [])

async function storedIndex(project: string): Promise<EntryIndex> {
  const answer = await hub.target.request('GET', `${hub.name}/data/${indexPath(hub.name, project)}`)
  return JSON.parse(String(field(answer, 'data', 'data', 'json')))
}

it.for(SERVERS)(
  'shows and searches types, writers, rotation and DAGs, and filters deleted entries (%s)',
  async (server) => {
    const person = await as('review', server)
    await person.inspects('DAG usage and rotation status as of')
    const live = ['warehouse', 'broker', 'ledger', 'orders', 'symbols', 'project_trading_scratch']
    expect(await names(person)).toEqual(live)
    await person.sees('All 6')
    const cells = (id: string, ...columns: string[]) => Promise.all(columns.map((column) => cell(person, id, column)))
    expect(await cells('orders', 'type', 'host', 'usage')).toEqual([
      'postgres',
      'orders.internal:5432',
      '2+ DAGs daily_load, hourly_sync',
    ])
    const [usage, rotation, writer = ''] = await cells('broker', 'usage', 'rotation', 'by')
    expect([usage?.trim(), rotation, writer]).toEqual(['none found', 'in 89 days', expect.stringMatching(/\w/)])
    for (const [query, found] of [
      ['postgres', ['ledger', 'orders', 'project_trading_scratch', 'symbols']],
      ['orders.internal ledger', ['ledger']],
      ['hourly_sync', ['orders']],
      [`${writer} redshift`, ['warehouse']],
      ['', live],
    ] as const) {
      await person.page.getByLabel(SEARCH).fill(query)
      await expect.poll(() => names(person), { timeout: 20_000 }).toEqual(found)
    }
    await person.page.getByLabel(SEARCH).fill('postgres')
    await person.sees('Search matches: DAG postgres_copy')
    await person.page.getByLabel(SEARCH).fill('')
    await person.press('Deleted 1')
    await expect.poll(() => names(person), { timeout: 20_000 }).toEqual(['retired'])
    expect([askedFor('data'), askedFor('subkeys')]).toEqual([[], []])
  },
)

it("shows a single-project user that project's undeclared entries, even those added since the apply", async () => {
  const writer = await as('edit-trading', 'hosted')
  await writer.key('n')
  await writer.type('Name', 'project_trading_fresh')
  await writer.enter('URI or JSON', `mysql://app:${CANARY}@fresh.internal`)
  await writer.sees('Database')
  await writer.key('Control+Enter')
  await writer.save(1)
  const person = await as('review-trading')
  expect(await names(person)).toEqual([
    'broker',
    'ledger',
    'orders',
    'project_trading_fresh',
    'symbols',
    'project_trading_scratch',
  ])
  expect(await cell(person, 'project_trading_fresh', 'type')).toBe('mysql')
  expect(await cell(person, 'project_trading_fresh', 'usage')).toContain('unknown')
  expect([askedFor('data'), askedFor('subkeys')]).toEqual([[], ['project_trading_fresh']])
  expect(askedFor('metadata')).not.toContain('warehouse')
})

it('finds changes that were made outside Plenum on Refresh', async () => {
  const person = await as('review')
  await person.sees('Issues 0')
  await hub.write('connections/broker', { conn_type: 'ftp', password: CANARY })
  await post('delete/airflow/connections/ledger', { versions: [1] })
  await person.press('Refresh')
  await person.sees('Issues 2')
  expect(await Promise.all(['type', 'rotation', 'when'].map((column) => cell(person, 'broker', column)))).toEqual([
    'connection',
    'in 89 days?',
    'drift',
  ])
  await person.press('orders')
  await person.press('Entries', 'Issues 2')
  await person.inspects('dev: Declared, but deleted in Vault')
  expect(await names(person)).toEqual(['broker', 'ledger'])
})

it('reloads when the tab regains focus after a while', async () => {
  const person = await as('review')
  await hub.write('variables/late', { value: CANARY })
  await person.page.evaluate(`Date.now = () => ${Date.now() + 120_000}; dispatchEvent(new Event('focus'))`)
  await person.sees(/^late$/)
  expect(askedFor('data')).toEqual([])
})

it('lists the DAGs before a deletion, and shows entries that DAGs need but Vault lacks', async () => {
  const person = await as('operator')
  const missing = () => person.page.getByRole('region', { name: 'Possibly missing' }).innerText()
  await person.page.getByTitle('1 connection lookup uses an id that is only known at run time').first().waitFor()
  await person.press('project_trading_scratch')
  await person.inspects('No uses found, but a DAG may still use this entry.')
  await person.press('Delete')
  await person.sees('no use found')
  await person.press('Back', 'Entries', 'orders', 'Delete')
  await person.inspects('Used by 2 DAGs (daily_load, hourly_sync).')
  await person.press('Delete version 1')
  await person.sees('Version 1 is deleted')
  await person.press('Overview')
  await person.inspects('Used by 1 DAG (postgres_copy), but not in Vault in dev')
  await person.sees('Deleted in Vault, but used by 2 DAGs')
  await hub.write('connections/crm', POSTGRES)
  await person.press('Refresh')
  await expect.poll(missing, { timeout: 20_000 }).not.toContain('crm')
  await person.press('Restore orders in dev', 'Undelete', 'Undelete version 1')
  await person.sees('Secrets are hidden')
})

it("uses only valid rows about a project's own entries from its index, and survives a damaged index", async () => {
  const [trading, analytics] = [await storedIndex('trading'), await storedIndex('analytics')]
  const [own] = analytics.entries
  const claims = trading.entries.map((row) => ({ ...row, uses: [{ file: 'forged.py', line: 1, dags: ['forged'] }] }))
  const hostile = { ...own, uses: [{ file: 'a.py', line: 1, dags: ['<img src=x>'] }] }
  const entries = [hostile, ...claims.filter(({ id }) => id === 'orders'), { ...own, path: 'sys/x' }]
  await store(indexPath(hub.name, 'analytics'), { ...analytics, entries })
  await store(changeListPath(hub.name, 'analytics'), { format: 1, changed: [{ path: 'sys/x', since: 9 }, 7] })
  await store(indexPath(hub.name, 'trading'), { ...trading, entries: 'none' })
  const person = await as('operator')
  await person.inspects('DAG usage and rotation status are unknown for trading')
  expect(await cell(person, 'warehouse', 'usage')).toBe('1+ DAG <img src=x>')
  expect(await cell(person, 'orders', 'usage')).toContain('unknown')
  expect(asked.filter((one) => one.includes('sys/x'))).toEqual([])
})

it('lists the entries if no index is published, and shows how to complete the list', async () => {
  for (const project of ['trading', 'analytics', '_hub'])
    await hub.target.request('DELETE', `${hub.name}/metadata/${indexPath(hub.name, project)}`)
  const person = await as('review')
  await person.inspects(/DAG usage and rotation status are unknown for trading, analytics: run plenum apply/)
  expect(await cell(person, 'warehouse', 'type')).toBe('redshift')
  expect([await cell(person, 'broker', 'rotation'), (await cell(person, 'warehouse', 'usage')).trim()]).toEqual([
    'unknown',
    'unknown',
  ])
})

describe('with long names and service secrets', () => {
  const LONG = ['aaaa_warehouse_primary', 'aaaa_warehouse_replica', 'zzzz_warehouse_replica'].map(
    (end) => `project_trading_settlement_reporting_${end}`,
  )

  beforeAll(async () => {
    const connections = LONG.map((id) => `${id}: { conn_type: http, host: a, shared: true }`).join(', ')
    const secrets = 'exchange: { key: { generate: {} } }, feed: { key: { generate: {} } }'
    const projects = `trading: { connections: { ${connections} }, secrets: { ${secrets} } }`
    hub = await new TeamsHub().declare({ projects }).up()
    ;({ address } = await serve(hub.open()))
  })

  it.for(SERVERS)('finds service secrets by the name of their type (%s)', async (server) => {
    const person = await as('review', server)
    await person.type(SEARCH, 'service secret')
    await expect.poll(() => names(person)).toEqual(['exchange', 'feed'])
  })

  it.for([320, 375])('cuts long names with a tag in the middle, on a phone that is %i px wide', async (width) => {
    const { page } = await as('review')
    await page.setViewportSize({ width, height: 700 })
    const pictures = []
    for (const id of LONG) {
      const link = page.getByRole('link', { name: id, exact: true })
      pictures.push((await link.screenshot()).toBase64())
      const row = page.getByRole('row').filter({ has: link })
      const [tag, type] = await Promise.all(['.tag', '.type'].map((one) => row.locator(one).boundingBox()))
      expect((tag?.x ?? width) + (tag?.width ?? 0)).toBeLessThanOrEqual(type?.x ?? 0)
    }
    // The last two names differ only in the part that is cut.
    expect(pictures.map((one) => pictures.indexOf(one))).toEqual([0, 1, 1])
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(width)
  })
})

describe('with 260 entries, on a Vault that cannot list their metadata', () => {
  beforeAll(async () => {
    const variables = Array.from({ length: 260 }, (_, index) => `v${100 + index}: x`).join(', ')
    const projects = `trading: { variables: { ${variables} } }`
    hub = await new TeamsHub().declare({ projects, vault: { address: between.address } }).up()
    ;({ address } = await serve(hub.open()))
    isPlain = true
  })

  it.for(SERVERS)('asks Vault about no single entry (%s)', async (server) => {
    const person = await as('review', server)
    await person.page.evaluate('scrollTo(0, 1e6)')
    await person.sees('v359')
    await person.press('Issues 0', 'All 260')
    expect(askedFor('metadata')).toEqual([])
    expect(asked.length).toBeLessThan(40)
  })

  it('returns from an entry to the same position', async () => {
    const person = await as('review')
    await person.type(SEARCH, 'v1')
    const place = () => person.page.evaluate('[location.search, scrollY, document.activeElement.textContent]')
    await person.page.evaluate('scrollTo(0, 2000)')
    for (const back of [() => person.page.goBack(), () => person.press('Entries')]) {
      await person.page.getByRole('link', { name: 'v170' }).press('Enter')
      await person.page.getByRole('heading', { name: 'v170' }).waitFor()
      await back()
      await expect.poll(place, { timeout: 20_000 }).toEqual(['?find=v1', 2000, 'v170'])
    }
  })

  it("shows the index's age, asks about the entries that it lacks, and about all on Refresh", async () => {
    const { at, entries, ...index } = await storedIndex('trading')
    const older = { ...index, at: at - 3 * 3_600_000, entries: entries.filter(({ id }) => id !== 'v101') }
    await store(indexPath(hub.name, 'trading'), older)
    for (const id of ['v100', 'v101']) await hub.write(`variables/trading/${id}`, { value: CANARY })
    const person = await as('review')
    await person.sees('Versions as of 3 h ago')
    await person.sees('Issues 1')
    expect(askedFor('metadata')).toEqual(['v101'])
    await person.press('Refresh')
    await person.sees('Versions as of just now')
    await person.sees('Issues 2')
    expect([new Set(askedFor('metadata')).size, askedFor('data')]).toEqual([260, []])
    await person.press('Overview')
    await person.sees('changes to the list that were made outside Plenum since')
  })
})

it.for<[Partial<RotationState> | undefined, number, string, string | undefined]>([
  [{}, 1, 'in 2 days', undefined],
  [{}, 2, 'in 2 days?', 'quiet'],
  [{ dueAt: 0 }, 1, 'overdue', 'warn'],
  [{ dueAt: 0 }, 2, 'was overdue', 'warn'],
  [{ isStopped: true, stage: 'write' }, 1, 'stopped', 'bad'],
  [{ login: 'stale' }, 1, 'rejected', 'bad'],
  [undefined, 1, 'unknown', 'quiet'],
])('describes the rotation state %j at version %i as "%s"', ([changes, version, text, tone]) => {
  const usual = { checkedAt: 0, rotatedAt: 0, dueAt: 200_000_000, stage: null, isStopped: false, login: null }
  const row = { newest: { version: 1, at: 0 }, rotation: { state: changes && { ...usual, ...changes } } }
  const stored = {
    currentVersion: version,
    versions: [{ version, createdAt: 0, destroyed: false }],
    customMetadata: {},
  }
  const next = nextRotation({ entry: { declared: { rotate: { everyMs: 1 } }, stored }, row } as never, 1000)
  expect([next?.text, next?.tone]).toEqual([text, tone])
})
