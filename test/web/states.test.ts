/** The web UI with two environments: how it handles values, bad input and Vault failures. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { applyHub, openHub, silent } from '../../src/api/index.ts'
import { startTestServer, type TestServer } from '../../src/api/testing.ts'
import { AGREEING, CANARY, serve, useBrowser, visit } from './visitor.helper.ts'

useBrowser()

const folder = mkdtempSync(join(tmpdir(), 'plenum-page-'))
const DATA = 'secret/data/airflow/connections'
let dev: TestServer
let prod: TestServer
let address: string

beforeAll(async () => {
  ;[dev, prod] = await Promise.all([startTestServer(), startTestServer()])
  writeFileSync(
    join(folder, '.env'),
    `DEV_TOKEN=${dev.rootToken.reveal()}\nPROD_TOKEN=${prod.rootToken.reveal()}\nMAIL_LOGIN=${CANARY}\n`,
  )
  writeFileSync(
    join(folder, 'plenum.yaml'),
    `version: 1
hub: shop
airflow: { version: "3.3", provider: "4.8" }
env_files: [.env]
environments:
  dev: { vault: { address: "${dev.address}", auth: { token: { env: DEV_TOKEN } } } }
  prod: { vault: { address: "${prod.address}", auth: { token: { env: PROD_TOKEN } } } }
projects:
  sales:
    connections:
      mail: { conn_type: smtp, login: { env: MAIL_LOGIN }, password: { generate: { length: 40, alphabet: hex } } }
    variables: { ${Array.from({ length: 150 }, (_, index) => `v${100 + index}: x`).join(', ')} }
`,
  )
  const open = (environment: string) => openHub({ hub: folder, environment }, silent)
  for (const env of ['dev', 'prod']) await applyHub(open(env), AGREEING)
  ;({ address } = await serve(open('dev')))
})

afterAll(async () => {
  const logged = JSON.stringify([dev.auditEntries(), prod.auditEntries()])
  await Promise.all([dev.close(), prod.close()])
  rmSync(folder, { recursive: true })
  expect(logged).toContain('subkeys')
  expect(logged).not.toContain(CANARY)
})

async function call(server: TestServer, path: string, body?: object | string): Promise<string> {
  const sent =
    body === undefined ? {} : { method: 'POST', body: typeof body === 'string' ? body : JSON.stringify(body) }
  return (
    await fetch(`${server.address}/v1/${path}`, { ...sent, headers: { 'X-Vault-Token': server.rootToken.reveal() } })
  ).text()
}

async function newToken(server = dev, right = 'edit'): Promise<string> {
  return JSON.parse(await call(server, 'auth/token/create', { policies: [`plenum-shop-${right}`], ttl: '1h' })).auth
    .client_token
}

const at = async (path: string) => visit(`${address}/ui/${path}`, { token: await newToken() })

it('copies values without showing them, reveals them for a minute, renews the token, signs out all tabs', async () => {
  await call(dev, `${DATA}/db`, { data: { conn_type: 'mysql', host: 'db', login: 'app', password: CANARY } })
  const token = await newToken()
  const person = await visit(`${address}/ui/dev/connections/db`, { token })
  const clipboard = () => person.page.evaluate('navigator.clipboard.readText()')
  await person.press('Copy as', 'URI')
  await person.sees('Copied the URI')
  expect([await clipboard(), await person.holdsValue()]).toEqual([`mysql://app:${CANARY}@db/`, false])
  await person.key('v')
  await person.sees('Hide (')
  expect(await person.holdsValue()).toBe(true)
  expect(
    await person
      .field('Password')
      .evaluate((one) => ['autocomplete', 'spellcheck', 'translate'].map((name) => one.getAttribute(name))),
  ).toEqual(['off', 'false', 'no'])
  await person.press('Copy as', 'YAML for plenum.yaml')
  await person.sees('Copied the YAML')
  expect(await clipboard()).toContain('password: {"env":"DB_PASSWORD"}')
  await person.press('Clear clipboard')
  await expect.poll(clipboard, { timeout: 20_000 }).toBe('')
  await person.page.evaluate(`Date.now = () => ${Date.now() + 61_000}`)
  await person.sees(/^Reveal$/)
  expect(await person.holdsValue()).toBe(false)

  await person.page.evaluate(`Date.now = () => ${Date.now() + 31 * 60_000}`)
  await Promise.all([person.page.waitForResponse(/renew-self/), person.key('v')])
  const tab = await person.page.context().newPage()
  await tab.goto(`${address}/ui/`)
  await Promise.all([tab.waitForResponse(/revoke-self/), tab.getByText('Sign out').press('Enter')])
  await person.sees('Sign in to shop')
  expect(await call(dev, 'auth/token/lookup', { token })).toContain('bad token')
})

it('keeps input after invalid data, a sealed Vault, a revoked token and a conflict without read access', async () => {
  await call(dev, `${DATA}/api`, { data: { conn_type: 'http' } })
  const token = await newToken()
  const person = await visit(`${address}/ui/dev/connections/api`, { token })
  await person.type('Password', `${CANARY}\nsecond line`)
  await person.enter('Extra as JSON', `["${CANARY}"]`)
  await person.inspects('JSON object')
  await person.press('Back')
  await person.enter('Extra as JSON', '{"a": 1.0}')
  await person.sees('Save version 2')
  await dev.seal()
  await person.press('Save version 2')
  await person.sees('Vault in dev is sealed')
  await dev.unseal()
  await call(dev, 'auth/token/revoke', { token })
  await call(dev, `${DATA}/api`, { data: { conn_type: 'http', host: 'theirs' } })
  await person.press('Save version 2')
  await person.inspects('Your session in dev has expired')
  await person.signIn(await newToken(dev, 'replace'))
  await person.sees('You are signed in again')
  expect(await person.page.content()).not.toContain('has expired')
  await person.press('Save version 2')
  await person.sees('It is not known what changed')
  await person.press('Continue from version 2')
  await person.save(3)
  await person.sees('You do not have permission to read')
  const stored = await call(dev, `${DATA}/api`)
  expect(stored).toContain('{"a":1.0}')
  expect(JSON.parse(stored).data.data).toEqual({
    conn_type: 'http',
    host: 'theirs',
    password: `${CANARY}\nsecond line`,
    extra: { a: 1 },
  })
})

it('pastes a .env file, and retries only the failed entries', async () => {
  const person = await at('entries?find=pasted')
  await person.press('Paste .env')
  await person.type(
    'Lines',
    `export AIRFLOW_CONN_PASTED="ftp://a:${CANARY}@b"\nAIRFLOW_VAR_V100=y\nMAIL_LOGIN=x\nKEY='${CANARY}'\n${CANARY} broken\nOTHER=1`,
  )
  await person.type('Secret for other lines', 'pasted')
  await person.inspects('plenum.yaml already refers to this variable')
  await person.sees('v100 is set in plenum.yaml')
  await person.press('Review 2 entries')
  await person.sees('new service secret')
  const policy = 'sys/policies/acl/plenum-shop-edit'
  const { data } = JSON.parse(await call(dev, policy))
  await call(dev, policy, {
    policy: `${data.policy}\npath "secret/data/projects/sales/pasted" { capabilities = ["deny"] }`,
  })
  await person.press('Save 2 entries')
  await person.inspects('This token may not write secret sales/pasted')
  await call(dev, policy, { policy: data.policy })
  await person.retry()
  await person.sees('You saved 2 entries')
  expect(JSON.parse(await call(dev, `${DATA}/pasted`)).data).toMatchObject({
    data: { password: CANARY },
    metadata: { version: 1, custom_metadata: { source: 'ui', project: 'sales' } },
  })
  expect(await call(dev, 'secret/data/projects/sales/pasted')).toContain(`{"KEY":"${CANARY}","OTHER":"1"}`)
})

it('copies to another environment with exact numbers, compares, and continues if that environment fails', async () => {
  const data = `{"conn_type":"http","extra":{"id":12345678901234567890,"rate":1.0},"password":"${CANARY}"}`
  await call(dev, `${DATA}/rates`, `{"data":${data}}`)
  const person = await at('entries?find=rates')
  await person.press('Sign in to prod')
  await person.signIn(await newToken(prod))
  const source = () => person.page.locator('[role=cell].source').allTextContents()
  await person.press('prod')
  await expect.poll(source, { timeout: 20_000 }).toEqual([''])
  expect(person.page.url()).toContain('env=prod')
  await person.press('dev')
  await expect.poll(source, { timeout: 20_000 }).toEqual(['Vault'])
  await person.choose('Select rates')
  await person.press('Copy to prod')
  await person.inspects('Cannot be saved')
  await person.choose('Use the same secrets and hosts in prod')
  await person.press('Save version 1')
  await person.sees('You saved 1 entry')
  expect(await call(prod, `${DATA}/rates`)).toContain(data)
  await person.press('rates', 'Compare values')
  await person.inspects('same password as dev')
  await prod.seal()
  await person.press('Entries')
  await person.sees('no response')
  await person.sees('Vault in prod is sealed')
  await prod.unseal()
  await person.page.getByText('is sealed').waitFor({ state: 'detached' })
})

it('finds an entry that was broken after the last apply, and shows its field name as text', async () => {
  await call(dev, 'secret/data/airflow/variables/v249', { data: { '<img src=x>': CANARY } })
  const person = await at('entries?show=issues&find=v249')
  await person.sees('the "value" field is missing')
  await person.press('v249')
  await person.sees('<img src=x>')
  expect([await person.page.locator('main img').count(), person.reads]).toEqual([0, []])
})

it('does not hide a manual change from apply, or its own changes from an import', async () => {
  await call(dev, `${DATA}/mail`, { data: { conn_type: 'smtp', login: 'by hand', password: CANARY } })
  await call(dev, `${DATA}/moved`, { data: { conn_type: 'smtp' } })
  await call(dev, 'secret/metadata/airflow/connections/moved', {
    custom_metadata: { 'managed-by': 'plenum', hub: 'shop', project: 'sales', source: 'import', 'plenum-version': '1' },
  })
  const person = await at('entries')
  for (const [id, version, password] of [
    ['mail', 3, /^[\da-f]{40}$/],
    ['moved', 2, /^\w{32}$/],
  ] as const) {
    await person.press('Entries', id, 'Show settings', 'Generate Password', 'Review changes')
    await person.save(version)
    const { data, metadata } = JSON.parse(await call(dev, `${DATA}/${id}`)).data
    expect([data.password, metadata.custom_metadata['plenum-version']]).toEqual([expect.stringMatching(password), '1'])
  }
})

it('does not let a link leave the web UI or send the token to another path', async () => {
  const person = await at('sign-in?to=/v1/sys/health')
  await expect.poll(() => person.page.url().replace(address, '')).toMatch(/^\/ui\/(?:entries|overview)$/)
  const other = await at(`sign-in?to=${encodeURIComponent('/ui/dev/variables/a%2F..%2F..%2Fconnections%2Fmail')}`)
  await other.sees('Invalid ID')
  const paths = other.requests.map((one) => one.split(' ')[1])
  expect(
    paths.filter(
      (one) => !/^\/ui\/|^\/api\/dev\/\w+$|^\/env\/dev\/v1\/(?:auth\/token|sys\/internal\/ui)\//.test(one ?? ''),
    ),
  ).toEqual([])
  expect(await other.page.innerText('main')).not.toContain('smtp')
})

it('signs in with AppRole, supports shortcuts, and keeps an edit to an entry that was deleted meanwhile', async () => {
  await call(dev, 'secret/data/airflow/variables/gone', { data: { value: 'old' } })
  const role = 'auth/approle/role/plenum-shop-operator'
  const person = await visit(`${address}/ui/dev/variables/gone`)
  await person.press('AppRole')
  await person.type('Role ID', JSON.parse(await call(dev, `${role}/role-id`)).data.role_id)
  await person.enter('Secret ID', JSON.parse(await call(dev, `${role}/secret-id`, {})).data.secret_id)
  await person.sees('Secrets are hidden')
  await person.key('?')
  await person.inspects('Show this list')
  await person.press('Close')
  expect(await person.page.innerText(':focus')).toBe('Shortcuts')
  for (const key of ['e', ...'level', 'Escape', 'Control+Enter']) await person.key(key)
  await person.sees('Save version 2')
  await call(dev, 'secret/delete/airflow/variables/gone', { versions: [1] })
  await person.press('Save version 2', 'Back to the entry', 'Undelete', 'Undelete version 1')
  await person.sees('Secrets are hidden')
  await person.press('Review changes')
  await person.save(2)
  await person.press('Entries')
  await person.type('Name, type, host, person or DAG', 'gone')
  await person.choose('Select gone')
  await person.press('Delete', 'Delete version 2', 'Undo', 'Undelete version 2')
  await person.sees('You undeleted 1 entry')
  expect(await call(dev, 'secret/data/airflow/variables/gone')).toContain('{"value":"level"}')
  await person.key('l')
  await person.sees('Why can’t a DAG')
})
