/** The writer's requests on the embedded server and HashiCorp Vault. `writer.test.ts` runs it inside Airflow, on OpenBao. */
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, it, vi } from 'vitest'
import { readSummaryRecord } from '../../src/hub/connection-summary.ts'
import { field } from '../support/target.helper.ts'
import { TeamsHub, useTeamsTarget } from '../support/teams.helper.ts'
import { environmentOf, pythonOf, run } from './airflow.helper.ts'

useTeamsTarget()

let hub: TeamsHub
const row = (host: string, more = {}) => ({ conn_type: 'http', host, ...more })
const stored = (id: string) => hub.read(`connections/${id}`)
const marks = async (id: string) =>
  field(await hub.target.request('GET', `${hub.name}/metadata/airflow/connections/${id}`), 'data', 'custom_metadata')

const save = (...orders: object[]): Promise<string[]> => inApiServer('writer_saves.py', orders)

async function inApiServer(program: string, input?: object) {
  const mounted = join(hub.folder, 'plenum')
  const { out, errors, status } = await run(pythonOf('3.4'), [join(import.meta.dirname, program)], {
    input: JSON.stringify(input),
    env: {
      ...environmentOf(join(hub.folder, 'airflow')),
      PYTHONPATH: mounted,
      AIRFLOW__SECRETS__BACKEND_KWARGS_CMD: `cat ${mounted}/backend_kwargs.json`,
    },
  })
  expect(status, errors).toBe(0)
  return JSON.parse(out.trim().split('\n').at(-1))
}

beforeAll(async () => {
  const airflow = { version: '3.4', provider: '4.8', backend: 'plenum', compose: true }
  hub = new TeamsHub().declare({ teams: 'together', airflow })
  vi.stubEnv('XDG_DATA_HOME', join(hub.folder, 'data'))
  const file = join(hub.folder, 'plenum.yaml')
  writeFileSync(
    file,
    readFileSync(file, 'utf8').replace('  dev:\n', '$&    containers: true\n    airflow_writes: true\n'),
  )
  await hub.up()
  symlinkSync(hub.file('airflow', 'container'), join(hub.folder, 'plenum'))
  symlinkSync(hub.open().run.credentials('dev', 'airflow-writer').mounted, join(hub.folder, 'plenum-writer'))
})

it('creates, edits, deletes and recreates an entry in the project that its ID names', async () => {
  const [id, blank] = ['project_trading_a', { extra: { empty: '', unset: null } }]
  const steps = [null, row('a'), row('b'), null, row('c'), row('c', blank)]
  const outcomes = await save(...steps.slice(1).map((after, at) => ({ changes: [[id, steps[at], after]] })), {
    changes: [['plain', null, row('a')]],
  })
  expect(new Set(outcomes)).toEqual(new Set(['saved']))
  expect(await stored(id)).toEqual(row('c', blank))
  expect(await marks(id)).toMatchObject({
    project: 'trading',
    source: 'sync',
    'plenum-version': '4',
    'sync-version': '4',
  })
  expect(await marks('plain')).toMatchObject({ project: 'unassigned' })
  expect((await hub.plan()).changes).toEqual([])
})

it('records the type, host and port, without any part that may be a secret', async () => {
  const token = 'k3x9q7w1z5m8v2b6n4c0j7h3'
  const cases = [
    [row('db.example.com', { conn_type: 'postgresql', port: 5432 }), 'postgres db.example.com 5432'],
    [row('', { conn_type: 'google-cloud-platform' }), 'google_cloud_platform'],
    [row('https://api.example.com:8443/'), 'http https://api.example.com:8443/'],
    [row(`https://hooks.example.com/${token}`), 'http https://hooks.example.com/...'],
    [row(`https://${token}.example.com`), 'http ...'],
    [row('example.com?key=short'), 'http ...'],
    [row('user:12/34@example.com'), 'http ...'],
    [row(token, { conn_type: token }), '...'],
  ]
  await save({ changes: cases.map(([data], at) => [`summary_${at}`, null, data]) })
  for (const [at, [, expected]] of cases.entries()) {
    const found = await hub.target.request('GET', `${hub.name}/metadata/airflow/connections/summary_${at}`)
    const written = { version: 1, at: Date.parse(field(found, 'data', 'versions', '1', 'created_time')) }
    const summary = readSummaryRecord(field(found, 'data', 'custom_metadata'), written)
    expect(Object.values(summary).join(' ').trim()).toBe(expected)
  }
})

it('reports a concurrent change, and undoes the rest of the request', async () => {
  const ids = ['edited', 'deleted', 'raced', 'raced_deletion']
  const [, ...outcomes] = await save(
    { changes: ids.map((id) => [id, null, row('old')]) },
    {
      changes: [
        ['created', null, row('new')],
        ['edited', row('old'), row('new')],
        ['deleted', row('old'), null],
        ['raced', row('old'), row('new')],
      ],
      interfere: 'raced',
    },
    { changes: [['raced_deletion', row('old'), null]], interfere: 'raced_deletion' },
  )
  expect(outcomes).toEqual(outcomes.map(() => expect.stringMatching(/^409 raced.* Try again\.$/)))
  expect(await Promise.all(['created', ...ids].map(stored))).toEqual([
    404,
    ...['old', 'old', 'other', 'other'].map((one) => row(one)),
  ])
})

it.each([
  ['a URI', { conn_uri: 'http://a' }, {}, /separate fields/],
  ["another hub's entry", row('a'), { 'managed-by': 'plenum', hub: 'other' }, /another hub/],
  ['an interrupted import', row('a'), { 'plenum-import-versions': '3' }, /has not finished/],
])('refuses to edit %s', async (name, data, custom_metadata, reason) => {
  const id = name.replaceAll(/\W/g, '_')
  await hub.write(`connections/${id}`, data)
  await hub.target.request('POST', `${hub.name}/metadata/airflow/connections/${id}`, { body: { custom_metadata } })
  expect(await save({ changes: [[id, row('a'), row('b')]] })).toEqual([expect.stringMatching(reason)])
  expect(await stored(id)).toEqual(data)
})

it("lists which entries exist with the pages' role, also after a deletion that no index has", async () => {
  const created = ['kept', 'early', 'late'].map((id) => [`listed_${id}`, null, row('a')])
  await save({ changes: created }, { changes: [['listed_early', row('a'), null]] })
  await hub.up()
  await save({
    changes: [
      ['listed_late', row('a'), null],
      ['listed_new', null, row('a')],
    ],
  })
  await hub.write('variables/nested/key', { value: 'a' })
  expect(await inApiServer('view_names.py')).toMatchObject([
    { listed_kept: true, listed_early: false, listed_late: false, listed_new: true },
    { 'nested/key': true },
  ])
})
