/**
 * The entry screen: what it shows without reading the value, how it reveals secrets, and the panels next to the form.
 */
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { beforeAll, expect, it, onTestFinished } from 'vitest'
import { recordRevoked } from '../../src/core/replaced/index.ts'
import type { ServedUi } from '../../src/features/ui/serve.ts'
import { readSummaryRecord, summaryRecord } from '../../src/hub/connection-summary.ts'
import { indexPath } from '../../src/hub/formats/entry-index.ts'
import { applyHub } from '../../src/api/index.ts'
import { inSession } from '../../src/core/entries/find.ts'
import { field } from '../support/target.helper.ts'
import { TeamsHub, useTeamsTarget } from '../support/teams.helper.ts'
import { AGREEING, CANARY, serve, useBrowser, type Visitor, visit } from './visitor.helper.ts'

useTeamsTarget()
useBrowser()

const PROJECTS = `
trading:
  connections:
    orders: { conn_type: postgres, host: orders-db, port: 5432, login: app, password: { generate: {} } }
    drifted: { conn_type: postgres, host: declared-db, login: declared, password: { generate: {} } }
    feed:
      conn_type: http
      host: feed
      password: { generate: {} }
      extra: { token: { generate: {} } }
      rotate: { by: hand, every: 90d }
    lake: { external: true }
  variables:
    limits: { external: true }
  secrets:
    exchange: { external: true }
    fernet: { value: { generate: {} } }
`

let hub: TeamsHub
let ui: ServedUi

const call = (method: 'GET' | 'POST', path: string, body?: object) =>
  hub.target.request(method, `${hub.name}/${path}`, body && { body })

async function metadataOf(id: string) {
  const data = field(await call('GET', `metadata/airflow/connections/${id}`), 'data') as {
    current_version: number
    custom_metadata: Record<string, string> | null
    versions: Record<string, { created_time: string }>
  }
  const version = data.current_version
  return { marks: data.custom_metadata ?? {}, version, at: Date.parse(data.versions[version]?.created_time ?? '') }
}

async function addMarks(id: string, more: Readonly<Record<string, string>>): Promise<void> {
  const { marks } = await metadataOf(id)
  await call('POST', `metadata/airflow/connections/${id}`, { custom_metadata: { ...marks, ...more } })
}

async function as(policy: string, path: string): Promise<Visitor> {
  const body = { policies: [`plenum-${hub.name}-${policy}`], display_name: policy }
  const token = String(field(await hub.target.request('POST', 'auth/token/create', { body }), 'auth', 'client_token'))
  return visit(`${ui.address}/ui/dev/${path}`, { token })
}

const open = ({ page }: Visitor, path: string) => page.goto(`${ui.address}/ui/dev/${path}`)
const row = ({ page }: Visitor, label: string) => page.getByRole('group', { name: `${label} field` }).innerText()
const section = ({ page }: Visitor, name: string) => page.getByRole('region', { name }).innerText()
const inputs = (person: Visitor, ...labels: string[]) =>
  Promise.all(labels.map((label) => person.field(label).inputValue()))

beforeAll(async () => {
  const airflow = { version: '3.3', provider: '4.8', options: { 'core.fernet_key': 'trading/fernet' } }
  hub = new TeamsHub().declare({ teams: 'together', projects: PROJECTS, airflow })
  mkdirSync(join(hub.folder, 'dags'))
  for (let index = 1; index <= 8; index += 1) {
    const code = `from airflow.sdk import DAG\n\nwith DAG("load_${index}"):\n    SQLExecuteQueryOperator(task_id="t", conn_id="orders")\n`
    writeFileSync(join(hub.folder, `dags/load_${index}.py`), code)
  }
  await hub.apply()
  const extra = { account: 'acme', private_key_content: `${CANARY}-key`, session_id: `${CANARY}-unknown` }
  await hub.write('connections/lake', { conn_type: 'snowflake', login: 'loader', password: `${CANARY}-pw`, extra })
  await hub.write('connections/by_uri', { conn_uri: `mysql://app:${CANARY}@uri-db:3306/shop?api_key=${CANARY}` })
  await hub.write('connections/hook', { conn_type: 'http', host: `https://hooks.test/in?token=${CANARY}`, port: 443 })
  await hub.write('variables/limits', { value: CANARY })
  await call('POST', 'data/projects/trading/exchange', { data: { key: `${CANARY}-a`, secret: `${CANARY}-b` } })
  await applyHub(hub.open(), AGREEING)
  ui = await serve(hub.open())
})

it('shows the type, host and port of every kind of connection without reading it', async () => {
  await hub.write('connections/late', { conn_type: 'postgres', host: 'late-db', password: CANARY })
  await hub.write('connections/drifted', { conn_type: 'postgres', host: 'other-db', login: 'other' })
  const person = await as('edit', 'connections/orders')
  await person.inspects('orders-db:5432')
  expect(await row(person, 'Login')).toMatch(/app\s+From plenum.yaml/)

  await open(person, 'connections/lake')
  await person.sees('Snowflake')
  expect(await inputs(person, 'Connection type', 'Warehouse', 'Login')).toEqual(['snowflake', '', ''])
  await open(person, 'connections/by_uri')
  await person.inspects('uri-db:3306')
  expect(await row(person, 'Host')).toMatch(/uri-db\s+Part of the URI/)
  await open(person, 'connections/hook')
  await person.inspects('https://hooks.test/..., port 443')
  await open(person, 'connections/late')
  await person.sees('Type, host and port are not recorded for this version')
  await person.sees('Valid field names, values not checked')
  expect(await person.field('Host').getAttribute('placeholder')).toBe('Not known')
  await open(person, 'connections/drifted')
  await person.inspects('plenum.yaml declares')
  expect(await row(person, 'Host')).toMatch(/^Host\s+Not known\s+plenum.yaml declares declared-db$/)
  expect(await row(person, 'Login')).toMatch(/^Login\s+Hidden/)
  expect(person.reads).toEqual([])

  await person.press('Show settings')
  await person.sees('other-db')
  expect(person.reads).toHaveLength(1)

  // `plenum set` changes a literal in Vault and in one checkout, but not in the catalog.
  await addMarks('orders', { 'plenum-set': '{"login":"3fa91c07"}' })
  await open(person, 'connections/orders')
  expect(await row(person, 'Login')).toMatch(/^Login\s+Hidden\s+plenum.yaml declares app$/)
})

it('never saves or copies a truncated host, preserves the summary, and can correct a wrong summary', async () => {
  const before = (await hub.read('connections/hook')) as object
  const person = await as('edit', 'connections/hook')
  await person.press('Copy as', 'YAML for plenum.yaml')
  await person.sees('Copied the YAML')
  expect(await person.page.evaluate('navigator.clipboard.readText()')).toContain('host: {"env":"HOOK_HOST"}')
  expect(await inputs(person, 'Host', 'Port')).toEqual(['', '443'])
  await person.enter('Port', '8443')
  await person.save(2)
  expect(await hub.read('connections/hook')).toEqual({ ...before, port: 8443 })
  const saved = await metadataOf('hook')
  expect(readSummaryRecord(saved.marks, saved)).toEqual({ type: 'http', host: 'https://hooks.test/...', port: 8443 })

  await addMarks('hook', summaryRecord(saved, { type: 'http', host: 'wanted', port: 1 }))
  await person.page.reload()
  await person.sees('wanted:1')
  await person.enter('Host', 'wanted')
  await person.save(3)
  expect(await hub.read('connections/hook')).toEqual({ conn_type: 'http', host: 'wanted', port: 8443 })
  expect(person.reads).toEqual([])
})

it('shows settings without any secret, and reveals one secret at a time for a minute', async () => {
  const person = await as('edit', 'connections/lake')
  await person.press('Show settings')
  await person.inspects('Hide settings')
  expect([await inputs(person, 'Login', 'Account'), await person.holdsValue()]).toEqual([['loader', 'acme'], false])
  const secrets = () => inputs(person, 'Password', 'Private key', 'session_id')
  await person.press('Reveal Password')
  await expect.poll(secrets, { timeout: 20_000 }).toEqual([`${CANARY}-pw`, '', ''])
  await person.press('Reveal session_id')
  await expect.poll(secrets, { timeout: 20_000 }).toEqual(['', '', `${CANARY}-unknown`])
  await person.page.evaluate(`Date.now = () => ${Date.now() + 61_000}`)
  await expect.poll(secrets, { timeout: 20_000 }).toEqual(['', '', ''])

  await open(person, 'connections/by_uri')
  await person.press('Show settings')
  await person.inspects('Hide settings')
  expect([await row(person, 'Database'), await person.holdsValue()]).toEqual([expect.stringContaining('shop'), false])
  await open(person, 'connections/late')
  await person.press('Show settings')
  await person.sees('Hide settings')
  expect(await inputs(person, 'Host', 'Password')).toEqual(['late-db', ''])
})

it('reveals variables and service secrets to the `read` role, but not to the `replace` role', async () => {
  const reader = await as('read-trading', 'projects/trading/exchange')
  await reader.inspects('Secrets are hidden')
  await reader.press('Reveal key')
  await reader.sees(`${CANARY}-a`)
  await reader.press('Reveal secret')
  await reader.sees(`${CANARY}-b`)
  expect(await reader.page.content()).not.toContain(`${CANARY}-a`)
  await open(reader, 'variables/limits')
  await reader.inspects('Secrets are hidden')
  await reader.key('v')
  await reader.sees(CANARY)
  await reader.press('Hide value')

  const replacer = await as('replace-trading', 'connections/orders')
  await replacer.inspects('orders-db:5432')
  expect(await replacer.page.getByRole('button', { name: /^(?:Reveal|Show settings|Copy Pass|Test)/ }).count()).toBe(0)
})

it('lists the DAGs that use an entry, and distinguishes unused from unknown', async () => {
  const person = await as('read', 'connections/orders')
  await person.sees('8 DAGs')
  expect(await section(person, 'Used by')).toMatch(/load_1\s+dags\/load_1.py:4.*Show 3 more\s+DAG code scanned \w/s)
  expect(await section(person, 'Used by')).not.toContain('load_8')
  await person.press('Show 3 more')
  await person.sees('dags/load_8.py:4')
  expect(await section(person, 'Airflow')).toContain('\nTest\n')
  await open(person, 'connections/lake')
  await person.sees('No DAG in the hub’s folder uses this entry')
  await hub.write('connections/newer', { conn_type: 'http' })
  await open(person, 'connections/newer')
  await person.sees('Not known. The next plenum apply -e dev')
})

it('shows the rotation, and treats the login mark as plenum set does', async () => {
  await addMarks('feed', { 'plenum-login': 'stale 1' })
  const person = await as('edit', 'connections/feed')
  await person.inspects('Rejected by the target service')
  expect(await section(person, 'Rotation')).toMatch(
    /password, every 90 d, manually\s+Last\s+Never\s+Next\s+\d{4}-.*rejected the stored credentials.*plenum rotate feed --check --tested\n/s,
  )
  await person.enter('token', CANARY)
  await person.save(2)
  expect((await metadataOf('feed')).marks['plenum-login']).toBe('stale 2')
  await person.sees('Rejected by the target service')
  await person.type('Password', CANARY)
  await person.sees('Saving updates only Vault')
  await person.key('Enter')
  await person.save(3)
  expect((await metadataOf('feed')).marks['plenum-login']).toBe('stale 2')
  await person.sees('Not tested since the last change')
  await person.sees('unless the latest change was a rotation')

  await person.press('Restore version 1')
  await person.inspects('The restored login was not tested')
  const feed = {
    kind: 'connection',
    id: 'feed',
    project: 'trading',
    path: 'airflow/connections/feed',
    version: 1,
  } as const
  await inSession(hub.open(), AGREEING, 'change', (session) => recordRevoked(session, [feed]))
  const operator = await as('operator', 'connections/feed')
  await operator.press('Restore version 1')
  await operator.sees('This value for password of connection feed was revoked.')
  expect(await operator.page.getByRole('button', { name: /^Save/ }).count()).toBe(0)
  expect((await metadataOf('feed')).version).toBe(3)
})

it('shows which version was tested, and drops the result when a newer version exists', async () => {
  const server = createServer((_, response) => response.end()).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const connection = { conn_type: 'http', host: '127.0.0.1', port: (server.address() as AddressInfo).port }
  await hub.write('connections/tested', connection)
  const person = await as('read', 'connections/tested')
  await person.press('Test')
  await person.sees(/Version 1, tested just now against \S*127.0.0.1/)
  await hub.write('connections/tested', { ...connection, login: 'other' })
  await person.page.evaluate(`dispatchEvent(new Event('focus'))`)
  await person.sees('The entry has changed since the test began')
  expect(await section(person, 'Airflow')).not.toContain('tested just now')
})

it('shows an unfinished rotation, and explains what is unknown without an index', async () => {
  const path = indexPath(hub.name, 'trading')
  const published = String(field(await call('GET', `data/${path}`), 'data', 'data', 'json'))
  const publish = (json: string) => call('POST', `data/${path}`, { data: { json } })
  const person = await as('read-trading', 'connections/feed')
  await person.sees('Rotation')
  await publish(published.replace('"stage":null', '"stage":"wait"'))
  await person.page.reload()
  await person.sees('A rotation is in progress (wait)')
  await publish(published.replace('"stage":null,"isStopped":false', '"stage":"set","isStopped":true'))
  await person.page.reload()
  await person.sees('A rotation stopped before it finished')
  await person.sees(/^plenum rotate feed$/)

  await call('POST', `delete/${path}`, { versions: Array.from({ length: 10 }, (_, index) => index + 1) })
  await person.page.reload()
  await person.sees('HTTP feed')
  expect([await section(person, 'Used by'), await section(person, 'Rotation')]).toEqual([
    expect.stringContaining('Not known'),
    expect.stringContaining('Not known'),
  ])
  await publish(published)
})

it('lists who changed which fields, and who deleted the entry', async () => {
  await hub.write('connections/brief', { conn_type: 'http' })
  const person = await as('edit', 'connections/brief')
  await person.enter('Host', 'api')
  await person.save(2)
  await person.press('Delete', 'Delete version 2')
  await person.inspects('Deleted by token-edit')
  expect((await section(person, 'History')).replaceAll(/\s+/g, ' ')).toMatch(
    /v2 Deleted by token-edit .+ web UI v2 token-edit .+ web UI: host \(version deleted\) v1 .+ no record/,
  )
})

it('generates a Fernet key in the format that Airflow needs', async () => {
  const person = await as('operator', 'projects/trading/fernet')
  await person.press('Generate value', 'Reveal value')
  const [key = ''] = await inputs(person, 'value')
  await person.press('Review changes')
  await person.save(2)
  expect([key, Buffer.from(key, 'base64url').length]).toEqual([expect.stringMatching(/^[\w-]{43}=$/), 32])
  expect(field(await call('GET', 'data/projects/trading/fernet'), 'data', 'data')).toEqual({ value: key })
})

it('checks and converts a pasted key, and offers to generate neither the key nor its passphrase', async () => {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const pem = privateKey.export({ type: 'pkcs8', format: 'pem' })
  await hub.write('connections/lake', { conn_type: 'snowflake', password: CANARY, extra: { account: 'acme' } })
  await applyHub(hub.open(), AGREEING)
  const person = await as('edit', 'connections/lake')
  const generate = person.page.getByRole('button', { name: /^Generate/ })
  await person.sees('Snowflake')
  expect(await generate.count()).toBe(1)
  await person.field('Private key').fill(publicKey.export({ type: 'spki', format: 'pem' }))
  await person.press('Review changes')
  await person.sees('is a public key')
  await person.page.keyboard.press('Escape')
  await person.field('Private key').fill(pem)
  expect(await generate.count()).toBe(0)
  await person.press('Review changes')
  await person.sees('the hook uses password as its passphrase')
  await person.save((await metadataOf('lake')).version + 1)
  expect(await hub.read('connections/lake')).toMatchObject({ extra: { private_key_content: btoa(pem) } })

  await hub.write('variables/limits', { value: '[1]' })
  await open(person, 'variables/limits')
  await person.enter('value', '[1, 2,]')
  await person.sees('holds JSON, but the new value is not valid JSON')
})
