/** Shared entries in the web UI, as seen by their owners and by the teams that they are shared with. */
import { expect, it } from 'vitest'
import { inSession } from '../../src/core/entries/find.ts'
import { publishIndexes } from '../../src/features/publish/publish.ts'
import type { ServedUi } from '../../src/features/ui/serve.ts'
import { indexPath } from '../../src/hub/formats/entry-index.ts'
import { runPlenum } from '../support/plenum.helper.ts'
import { field } from '../support/target.helper.ts'
import { TeamsHub, useTeamsTarget } from '../support/teams.helper.ts'
import { AGREEING, CANARY, serve, useBrowser, visit, type Visitor } from './visitor.helper.ts'

useTeamsTarget()
useBrowser()

let hub: TeamsHub
let ui: ServedUi

async function start(teams: string): Promise<void> {
  hub = new TeamsHub().declare({ teams }).edit('symbols: AAPL', 'limit: { external: true, share_with: [analytics] }')
  await hub.apply()
  await hub.write(teams === 'apart' ? 'variables/trading/limit' : 'variables/limit', { value: CANARY })
  ui = await serve((await hub.up()).open())
  await plenum('apply', '--yes')
}

async function plenum(...args: string[]): Promise<string> {
  const env = { VAULT_TOKEN: hub.target.token, XDG_CONFIG_HOME: process.env['XDG_CONFIG_HOME'] ?? '' }
  const { stdout, stderr } = await runPlenum([...args, '--hub', hub.folder], { env })
  return stdout + stderr
}

async function as(policy: string, path = 'entries'): Promise<Visitor> {
  const body = { policies: [`plenum-${hub.name}-${policy}`], display_name: policy }
  const token = String(field(await hub.target.request('POST', 'auth/token/create', { body }), 'auth', 'client_token'))
  return visit(`${ui.address}/ui/${path}`, { token })
}

const open = ({ page }: Visitor, path: string) => page.goto(`${ui.address}/ui/${path}`)
const tagged = ({ page }: Visitor) => page.locator('.name:has(.tag) [data-row]').allInnerTexts()

it.for(['together', 'apart'])('shows a team the entries shared with it, read-only, with `teams: %s`', async (teams) => {
  await start(teams)
  // A team's own apply cannot see other teams' entries, and must preserve their details.
  await plenum('apply', '--yes', '--project', 'analytics')
  const person = await as('edit-analytics')
  await person.inspects('Versions as of')
  expect(await tagged(person)).toEqual(['logs', 'prices', 'limit', 'region'])
  expect(await person.page.locator('[role=row]:has([title=logs][data-row]) :is(.type, .host)').allInnerTexts()).toEqual(
    ['http', 'logs'],
  )
  expect(await person.field('Select logs').isDisabled()).toBe(true)
  for (const id of ['logs', 'limit']) {
    await person.press('Entries', id)
    await person.inspects(/Read-only: trading shares this \w+ with analytics/)
    expect(await person.page.getByRole('button', { name: /^(?:Delete|Generate|Restore)/ }).count()).toBe(0)
  }
  expect(person.reads).toEqual([])
  await person.page.getByRole('button', { name: /^Reveal/ }).press('Enter')
  await expect.poll(() => person.holdsValue(), { timeout: 20_000 }).toBe(true)
  await person.press('Entries')
  await person.sees('warehouse')
})

it('reports a copy that missed a change, and none after a normal write', async () => {
  const person = await as('edit', 'dev/variables/limit?project=trading')
  await person.sees('Shared with analytics')
  await person.type('value', 'first')
  await person.key('Control+Enter')
  await person.save(2)
  await person.press('Entries')
  await person.press('Issues 0', 'All 9')
  expect(await tagged(person)).toEqual(['logs', 'prices', 'limit', 'region'])

  const publish = () => inSession(hub.open(), AGREEING, 'change', publishIndexes)
  await hub.write('variables/trading/limit', { value: 'first' })
  await publish()
  await open(person, 'entries')
  await person.sees('Issues 0')

  await hub.write('variables/trading/limit', { value: 'outside' })
  await open(person, 'dev/look-up/variable/limit?project=analytics')
  await person.press('Look up')
  await person.inspects('reads a value for value that differs from the shared entry')
  await publish()
  const stale = 'The copy shared with analytics was out of date at the last check'
  await person.press('Entries', 'Issues 1')
  await person.inspects(stale)
  await person.press('Overview')
  await person.sees(stale)
  await open(person, 'dev/variables/limit?project=trading')
  await person.inspects(stale)
  await plenum('apply', '--yes')
  await open(person, 'entries')
  await person.sees('Issues 0')

  await hub.write('variables/shared/region', { value: 'south' })
  await hub.target.request('DELETE', `${hub.name}/data/airflow/connections/analytics/prices`)
  await publish()
  const owner = await as('review-trading')
  await owner.press('Issues 2')
  await owner.sees('The copy shared with all teams was out of date')
  await owner.sees('The copy shared with analytics was out of date')
  await plenum('apply', '--yes', '--overwrite')
  expect(await hub.problems()).toEqual([])
})

it('rejects the id of a shared entry, and explains how to resolve an existing conflict', async () => {
  const person = await as('edit-analytics', 'dev/look-up/connection/logs')
  await person.inspects('connections/shared/logs: 200')
  expect(await person.page.locator('.steps .failed').or(person.page.getByText('Add this')).count()).toBe(0)
  await person.press('Entries', 'New entry')
  await person.type('Name', 'logs')
  await person.enter('URI or JSON', 'ftp://elsewhere')
  await person.sees('This name already exists')
  await open(person, 'entries')
  expect(await hub.read('connections/analytics/logs')).toBe(404)

  await hub.write('connections/analytics/logs', { conn_type: 'ftp' })
  expect(await plenum('declare', 'connection:logs', '--yes')).toContain('is already declared in project trading')
  expect(await hub.problems()).toEqual([expect.stringContaining("the role's team has its own entry")])
  const conflict = 'It hides the connection that trading shares'
  await (await as('review', 'overview')).sees(conflict)
  await person.press('Refresh', 'Issues 1')
  await person.sees(conflict)
  await person.press('logs')
  await person.inspects(conflict)
  await person.press('Delete', 'Delete version 1')
  await person.sees('Read-only: trading shares')
  await open(person, 'entries')
  await expect.poll(() => tagged(person)).toContain('logs')
  expect(await hub.plan()).toMatchObject({ changes: [], blocked: [] })
  expect(await hub.problems()).toEqual([])
})

it("takes from a team's index only the shared entries that are in that team's own folders", async () => {
  const path = `${hub.name}/data/${indexPath(hub.name, 'analytics')}`
  const index = JSON.parse(String(field(await hub.target.request('GET', path), 'data', 'data', 'json')))
  const forged = ['trading/broker', 'analytics/../trading/broker'].map((place) => ({
    ...index.shared[0],
    kind: 'connection',
    id: place.replace(/^\w+\//, ''),
    path: `airflow/connections/${place}`,
  }))
  const json = JSON.stringify({ ...index, shared: [...index.shared, ...forged] })
  await hub.target.request('POST', path, { body: { data: { json } } })
  const person = await as('edit-analytics')
  await person.sees('Versions as of')
  expect(await tagged(person)).toEqual(['logs', 'prices', 'limit', 'region'])
  expect(await person.page.content()).not.toContain('broker')
})
