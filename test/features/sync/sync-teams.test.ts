/**
 * Tests that with `teams: apart`, a team cannot make sync give it another team's row by writing to its own folder or
 * file.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest'
import { type AirflowTables, endWriters, sqliteTables } from '../../support/airflow-edits.helper.ts'
import { outcomesIn, SyncHub } from '../../support/sync-place.helper.ts'
import { field, openTarget, type Target } from '../../support/target.helper.ts'

const folder = mkdtempSync(join(tmpdir(), 'plenum-sync-teams-'))
const hubs: SyncHub[] = []
let target: Target
let hub: SyncHub
let airflow: AirflowTables

beforeAll(async () => {
  target = await openTarget()
})
beforeEach(async () => {
  hub = new SyncHub({ target, projects: '  cranes: {}\n  yard: { file: yard.yaml }\nteams: apart\n' })
  hubs.push(hub)
  yardDeclares()
  ;[airflow] = await Promise.all([sqliteTables(folder), hub.apply()])
})
afterAll(async () => {
  endWriters()
  for (const one of hubs) one.remove()
  rmSync(folder, { recursive: true, force: true })
  await target.close()
})

function yardDeclares(...ids: string[]): void {
  const variables = ids.map((id) => `${id}: { external: true }`).join(', ')
  writeFileSync(join(hub.folder, 'yard.yaml'), `owner: yard\nvariables: { ${variables} }`)
}

/** Plants an entry with forged Plenum metadata in the folder of the project `yard`. */
async function plant(id: string, marks: object = {}): Promise<void> {
  const path = `airflow/variables/yard/${id}`
  const custom_metadata = { 'managed-by': 'plenum', hub: hub.name, source: 'sync', 'plenum-version': '1', ...marks }
  await target.request('POST', `${hub.mount}/data/${path}`, { body: { data: { value: 'bait' } } })
  await target.request('POST', `${hub.mount}/metadata/${path}`, { body: { custom_metadata } })
}

const values = (path: string) => hub.values(`variable:${path}`)
const REFUSED = { outcome: { kind: 'failed', code: 'sync-other-team' } }

it('keeps syncing to the entry that it created when another folder has the same ID', async () => {
  await airflow.setVariable('wire', 'first')
  await hub.once(airflow, '--project', 'wire=cranes')
  await plant('wire', await hub.metadata('variable:cranes/wire'))
  await airflow.setVariable('wire', 'second')
  expect((await hub.once(airflow)).status).toBe(0)
  expect([await values('cranes/wire'), await values('yard/wire')]).toEqual([['first', 'second'], ['bait']])
})

it("adds written and deleted entries to the project's change list", async () => {
  const changed = async () => {
    const list = await target.request('GET', `${hub.mount}/data/plenum/${hub.name}/catalog/cranes/changes`)
    return JSON.parse(String(field(list, 'data', 'data', 'json'))).changed
  }
  for (const id of ['cranes_key', 'cranes_gone']) await airflow.setVariable(id, 'row')
  await hub.once(airflow)
  await airflow.deleteVariable('cranes_gone')
  await hub.once(airflow)
  expect(await changed()).toEqual([
    { path: 'airflow/variables/cranes/cranes_gone', since: 2 },
    { path: 'airflow/variables/cranes/cranes_key', since: 1 },
  ])
})

it('writes a new row to an existing entry only if the rules assign the row to that team', async () => {
  for (const id of ['cranes_key', 'other', 'yard_key']) await Promise.all([plant(id), airflow.setVariable(id, 'row')])
  const { status, lines } = await hub.once(airflow, '--on-conflict', 'airflow-wins')
  expect(lines.find(({ address }) => address === 'variable:cranes_key')).toMatchObject(REFUSED)
  expect([status, await values('yard/cranes_key'), await values('yard/other')]).toEqual([1, ['bait'], ['bait']])
  expect(await values('yard/yard_key')).toEqual(['bait', 'row'])
})

it("follows a team's declaration, unless another team has the entry or a rule assigns it elsewhere", async () => {
  await airflow.setVariable('wire', 'first')
  await hub.once(airflow, '--project', 'wire=cranes')
  yardDeclares('wire', 'ruled', 'free')
  for (const id of ['wire', 'ruled', 'free']) await airflow.setVariable(id, 'row')
  const { lines } = await hub.once(airflow, '--project', 'ruled=cranes')
  expect(outcomesIn(lines)).toEqual({
    'variable:wire': 'failed',
    'variable:ruled': 'failed',
    'variable:free': 'created',
  })
  expect([await values('yard/wire'), await values('yard/ruled'), await values('yard/free')]).toEqual([[], [], ['row']])

  const imported = await hub.plenum(
    ['import', 'airflow-db', ...airflow.options, '--project', 'ruled=cranes', '--dry-run', '--trust'],
    {
      VAULT_TOKEN: target.token,
    },
  )
  expect(imported.out + imported.errors).toContain('but project yard already declares the entry in its project file')
})

it('is not stopped by a forged record of a bulk deletion', async () => {
  await plant('forged', { 'sync-digest': 'a'.repeat(64), 'sync-version': '1', 'sync-held': '1' })
  for (const id of ['cranes_key', 'cranes_gone']) await airflow.setVariable(id, 'row')
  expect((await hub.once(airflow)).status).toBe(0)
  await airflow.deleteVariable('cranes_gone')
  await hub.once(airflow)
  expect([await values('cranes/cranes_key'), await values('cranes/cranes_gone')]).toEqual([['row'], [undefined]])
})
