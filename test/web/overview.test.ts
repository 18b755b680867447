/** The overview, with two environments: `dev` is a test server, and `prod` is the server under test. */
import { EventEmitter, once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { beforeAll, expect, it } from 'vitest'
import { heartbeatPath } from '../../src/hub/formats/heartbeat-format.ts'
import { section, statusPath, statusText } from '../../src/hub/formats/status-format.ts'
import { createChildToken } from '../../src/vault/index.ts'
import { clientOf, TwoVaults, useTwoVaults } from '../support/two-vaults.helper.ts'
import { CANARY, serve, useBrowser, visit, type Visitor, SERVERS, type Server, signInAt } from './visitor.helper.ts'

useTwoVaults()
useBrowser()

type Environment = 'dev' | 'prod'

const NOT_IN_AIRFLOW = 'Not checked in Airflow, and no other problems seen'

let hub: TwoVaults
let address: string

beforeAll(async () => {
  hub = new TwoVaults(`
env_files: [.env]
projects:
  sales:
    connections:
      mail: { conn_type: smtp, login: app, password: { env: MAIL_PASSWORD } }
      db: { conn_type: postgres, login: app, password: { generate: {} } }
      partner: { external: true }
    variables: { a: x, b: x, c: x, legacy: { external: true } }
  ads:
    variables: { budget: x }`).put('.env', `MAIL_PASSWORD=${CANARY}-mail\n`)
  for (const env of ['dev', 'prod'] as const) {
    await hub.apply(env)
    for (const role of ['airflow', 'airflow-page'])
      await clientOf(env).request('POST', `auth/approle/role/plenum-${hub.name}-${role}/secret-id`, { body: {} })
    await hub.post(env, 'data', 'connections/partner', { data: { conn_type: 'http', password: `${CANARY}-${env}` } })
    await hub.post(env, 'data', 'variables/legacy', { data: { value: 'x' } })
    await hub.apply(env)
  }
  ;({ address } = await serve(hub.open('dev')))
})

async function tokenOf(env: Environment, role: string): Promise<string> {
  const body = { policies: [`plenum-${hub.name}-${role}`], display_name: 'ada', ttl: '1h' }
  return (await createChildToken(clientOf(env), body)).reveal()
}

/** Opens the overview, signed in to both environments. */
async function inBoth(roles: Record<Environment, string>, server: Server = 'local', at = address): Promise<Visitor> {
  const person = await signInAt(server, await visit(`${at}/ui/overview`), await tokenOf('dev', roles.dev))
  await person.press('Sign in to prod')
  await person.signIn(await tokenOf('prod', roles.prod))
  return person
}

const region = (person: Visitor, name: string) => person.page.getByRole('region', { name, exact: true })
const textOf = (person: Visitor, name: string) => () => region(person, name).innerText()
const marksOf = (person: Visitor, env: Environment) => () =>
  region(person, `Status of ${env}`)
    .getByRole('img')
    .evaluateAll((all) => all.map((one) => one.getAttribute('aria-label')))

/** Creates a gate. Requests that await `opened` are delayed until `open` is called. */
function gate() {
  const target = new EventEmitter()
  return { opened: once(target, 'open'), open: () => target.emit('open') }
}

async function landing(person: Visitor): Promise<string> {
  await person.page.goto(`${address}/ui/`)
  await person.page.waitForURL(/\/ui\/\w/)
  return person.page.url().slice(address.length)
}

it.for(SERVERS)('opens on the list if there are no problems, and shows what was not checked (%s)', async (server) => {
  const person = await inBoth({ dev: 'read', prod: 'read' }, server)
  await person.inspects(NOT_IN_AIRFLOW)
  expect(await marksOf(person, 'prod')()).toEqual(['OK', 'OK', ...Array(6).fill('Not checked')])
  expect(await textOf(person, 'Not checked')()).toContain('Whether connections work')
  // There is one line for each apply, and one for each entry that was written individually.
  const created = async () => (await textOf(person, 'Recent changes')()).match(/6 entries created|partner created/g)
  await expect.poll(created).toHaveLength(4)
  expect(await landing(person)).toBe('/ui/entries')
  expect(person.reads).toEqual([])
})

it('does not block the list on a slow status check, and flags the link if there is a problem', async () => {
  const person = await visit(`${address}/ui/entries`, { token: await tokenOf('dev', 'read') })
  const listed = gate()
  await person.page.route('**/api/dev/status', async (route) => {
    await listed.opened
    const sections = [{ name: 'backup', state: 'problem', summary: null, findings: [] }]
    await route.fulfill({ json: { result: { sections, canCheckMore: false }, warnings: [] } })
  })
  expect(await landing(person)).toBe('/ui/entries')
  listed.open()
  await person.page.getByRole('img', { name: 'needs attention' }).click()
  await expect.poll(textOf(person, 'Issues')).toMatch(/^Issues\s+The status check found problems: see above.$/)
})

it('runs the full check on request, and never shows a failed check as ok', async () => {
  const person = await inBoth({ dev: 'read', prod: 'operator' })
  await person.sees(/^not checked: values$/)
  await person.press('Run full check of prod')
  await person.sees('Vault matches plenum.yaml')
  await person.page.route('**/api/prod/status', (route) => route.abort())
  await person.press('Refresh')
  await person.inspects('Could not check prod')
  await expect.poll(marksOf(person, 'prod')).toEqual([])
  expect(person.requests.filter((one) => one.includes('"readsValues":true'))).toHaveLength(1)
})

it.for(SERVERS)("adds published problems to a teammate's status, and passes nothing by them (%s)", async (server) => {
  const publish = (at: number) => {
    const noBackup = section('backup', null, [{ state: 'problem', message: 'none recorded', hint: null }])
    const sections = [section('credentials', 'none that expire'), section('rotations', 'none due'), noBackup]
    return clientOf('prod').request('POST', `${hub.name}/data/${statusPath(hub.name)}`, {
      body: { data: { json: statusText(sections.map((one) => ({ ...one, at }))) } },
    })
  }
  const lastMarks = async () => (await marksOf(person, 'prod')()).slice(-4)
  await publish(Date.now())
  const person = await inBoth({ dev: 'read-sales', prod: 'read' }, server)
  await person.inspects('Needs attention in prod')
  expect(await lastMarks()).toEqual(['Not checked', 'Not checked', 'Problem', 'Not checked'])
  expect(await textOf(person, 'Status of prod')()).toContain('no problem at the last published check')
  await person.sees('This check requires a role in all projects')

  await publish(Date.now() - 3.2 * 86_400_000)
  await person.press('Refresh')
  await person.inspects(NOT_IN_AIRFLOW)
  await person.sees('none recorded (3 days ago)')
  expect(await lastMarks()).toEqual(Array(4).fill('Not checked'))
  await hub.apply('prod')
})

it("shows the maintenance service's heartbeat, and its newer result for backups", async () => {
  const write = (path: string, data: object) =>
    clientOf('prod').request('POST', `${hub.name}/data/${path}`, { body: { data } })
  const noBackup = section('backup', null, [{ state: 'problem', message: 'none recorded', hint: null }])
  await write(statusPath(hub.name), { json: statusText([{ ...noBackup, at: Date.now() - 1000 }], [], 'd1') })
  const status = statusText([{ ...section('backup', 'a fresh backup'), at: Date.now() }])
  const beat = {
    version: 1,
    instance: 'i',
    host: 'ops-1',
    intervalMs: 60_000,
    isStopped: false,
    declarations: 'd1',
    jobs: {},
    status,
  }
  await write(heartbeatPath(hub.name), { ...beat, at: Date.now() })
  const declared = hub.text()
  hub.put('plenum.yaml', declared.replace('\nenv_files', '\n    maintenance: { skip: [backup] }$&'))
  const maintained = await serve(hub.open('dev'))
  hub.put('plenum.yaml', declared)
  const person = await inBoth({ dev: 'read', prod: 'read' }, 'hosted', maintained.address)
  await person.inspects('running on ops-1')
  await person.sees(NOT_IN_AIRFLOW)
  expect(await textOf(person, 'Status of prod')()).not.toContain('none recorded')
  await write(heartbeatPath(hub.name), { ...beat, at: Date.now() - 600_000, declarations: 'd0' })
  await person.press('Refresh')
  await person.inspects('the last heartbeat came from ops-1 10 minutes ago')
  expect(await textOf(person, 'Status of prod')()).toContain('has an outdated plenum.yaml')
  await person.sees('Needs attention in prod')
  await write(statusPath(hub.name), { json: statusText([]) })
  await hub.apply('prod')
})

it.for(SERVERS)('checks again on Refresh, and finds no issue only if it could look (%s)', async (server) => {
  const person = await inBoth({ dev: 'read', prod: 'read' }, server)
  await person.sees(NOT_IN_AIRFLOW)
  expect(await person.page.locator('h1 .good').count()).toBe(0)

  await hub.post('prod', 'delete', 'variables/legacy', { versions: [1] })
  await person.press('Refresh')
  await person.sees('Declared, but deleted in prod')
  await person.inspects('Needs attention in prod')
  expect(await textOf(person, 'Issues')()).toContain('1 declared entry is missing')
  await hub.post('prod', 'undelete', 'variables/legacy', { versions: [1] })
  await person.page.reload()
  await person.sees(NOT_IN_AIRFLOW)

  await person.page.route('**/api/**', (route) => route.fulfill({ status: 502, json: {} }))
  await person.press('Refresh')
  await person.inspects('No entries were checked.')
  await expect.poll(() => person.page.getByRole('alert').count()).toBe(2)
  expect(await person.page.content()).not.toContain('None found')
})

it('is the first screen when entries have issues or are missing, and leads to the fix', async () => {
  // Use a different display name, so that this change is not grouped with the applies.
  await hub.as('edit', () => hub.set('prod', 'partner', 'login', 'other'), 'editor')
  await hub.post('dev', 'data', 'variables/only_here', { data: { value: `${CANARY}-here` } })
  await hub.post('prod', 'delete', 'variables/legacy', { versions: [1] })
  // Change both environments, because the first screen waits only briefly for the slower one.
  for (const env of ['dev', 'prod'] as const) {
    await hub.post(env, 'data', 'variables/a', { data: { value: 'changed' } })
    await hub.apply(env)
  }
  const person = await inBoth({ dev: 'edit', prod: 'edit' })
  expect(await landing(person)).toBe('/ui/overview')
  await person.inspects('Needs attention in dev and prod')
  await expect.poll(textOf(person, 'Issues')).toMatch(/a sales\s+Changed in Vault since the last apply.\s+prod/)
  await expect.poll(textOf(person, 'Missing entries')).toMatch(/Declared, but deleted in prod/)
  expect(await textOf(person, 'Possibly missing')()).toMatch(/only_here.*Not declared, and missing in prod/s)
  await expect
    .poll(textOf(person, 'Recent changes'))
    .toMatch(/partner updated: login\s+(?:just now|\d+ min ago) · token-editor/)
  await person.press('Add only_here in prod')
  expect(person.page.url()).toBe(`${address}/ui/prod/variables/only_here`)
  expect(person.reads).toEqual([])
})

it('compares secrets on request as plenum compare does, and can be cancelled', async () => {
  const person = await inBoth({ dev: 'read', prod: 'read' })
  await person.sees('the audit log records each read')
  const cancelled = gate()
  await person.page.route('**/compare', (route) => cancelled.opened.then(() => route.continue()), { times: 1 })
  await person.press('Compare secrets', 'Cancel')
  cancelled.open()
  await person.sees('Cancelled. Nothing was compared.')

  await person.press('Compare secrets')
  await person.inspects('1 shared secret')
  expect(await textOf(person, 'Compare environments')()).toMatch(/Same secret in dev and prod\s+mail password$/)
  expect((await hub.compare()).sharedSecrets.flat().map(({ id, field }) => `${id} ${field}`)).toEqual(
    Array(2).fill('mail password'),
  )
})

it('reflects plenum.yaml before it is applied, and reloads when the indexes are published', async () => {
  const person = await inBoth({ dev: 'read', prod: 'read' })
  await person.sees('Declared, but deleted in prod')
  let isPublishing = true
  await person.page.route('**/ui/hub.json', async (route) =>
    route.fulfill({ json: { ...(await (await route.fetch()).json()), isPublishing } }),
  )
  await person.page.reload()
  await person.sees('Declared, but deleted in prod')
  const { file } = hub.open('dev').hub
  writeFileSync(file, readFileSync(file, 'utf8').replace('legacy:', 'modern:'))
  isPublishing = false
  await person.sees('Declared, but missing in prod')
  expect(await textOf(person, 'Missing entries')()).toMatch(/^(?!.*deleted in prod).*modern sales\s+Declared/s)
})

it('counts entries that were never applied as missing, or says that it could not check them', async () => {
  hub = new TwoVaults('\nprojects:\n  sales: { variables: { a: x } }\n  crm: { connections: {} }')
  ;({ address } = await serve(hub.open('dev')))
  const first = await visit(`${address}/ui/overview`, { token: (await createChildToken(clientOf('dev'), {})).reveal() })
  await first.sees('The hub is not set up in this Vault yet')
  await first.sees('Needs attention in dev')

  await hub.apply('prod')
  const project = '  ads: { variables: { b: x }, secrets: { api: { key: { generate: {} } } } }\n'
  await hub.put('plenum.yaml', hub.text().replace('a: x', 'a: x, fresh: x') + project).apply('dev')
  const person = await inBoth({ dev: 'operator', prod: 'operator' })
  await expect.poll(textOf(person, 'Status of prod')).toMatch(/3 (?:missing|not covered)/)
  for (const panel of ['Issues', 'Missing entries']) await expect.poll(textOf(person, panel)).toContain(`${panel} 3`)
  await person.press('Entries')
  await person.sees('Issues 3')
  await expect.poll(() => person.page.getByRole('cell', { name: 'missing' }).count()).toBe(3)
  await person.press('fresh')
  await person.sees('Other environments')
  await person.sees(/^missing$/)

  const teammate = await inBoth({ dev: 'read-sales', prod: 'read-sales' })
  await teammate.sees('prod: entries added to or removed from plenum.yaml since the last apply.')
  await expect.poll(textOf(teammate, 'Possibly missing')).toMatch(/fresh sales\s+Excluded or not yet applied in prod/)
  expect(await teammate.page.innerText('main')).not.toMatch(/\bads\b/)
})
