/** Tests what a promotion must not put into the target: the source's hosts and secrets, and other branches' entries. */
import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { sensitive } from '../../../src/api/index.ts'
import { addEntry } from '../../../src/features/entries/add.ts'
import { renameEntry } from '../../../src/features/entries/rename.ts'
import { restoreEntry } from '../../../src/features/entries/restore.ts'
import type { Promotion } from '../../../src/features/promote/promote.ts'
import type { TargetPrompts } from '../../../src/features/promote/reused-values.ts'
import { environmentPath, leasePath } from '../../../src/hub/access/record-rules.ts'
import { readSecretVersions } from '../../../src/vault/index.ts'
import { CANARY, clean } from '../../support/entries.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'
import { clientOf, HOW, TwoVaults, useTwoVaults } from '../../support/two-vaults.helper.ts'

useTwoVaults()

const DEV = { conn_type: 'postgres', host: 'localhost', login: 'app', password: `${CANARY}-dev` }
const OWN = { host: 'db.example.com', password: `${CANARY}-prod` }
const PROD = { ...DEV, ...OWN }

const actions = ({ plan }: Promotion) => Object.fromEntries(plan.steps.map(({ id, action }) => [id, action]))
const inProd = (hub: TwoVaults, id = 'db') => hub.versions('prod', `connections/${id}`)
const entering = (answers: Record<string, string>): { prompts: TargetPrompts } => ({
  prompts: { offer: async () => true, ask: async ({ field }) => sensitive(answers[field] ?? '') },
})

async function hubWith(...versions: Record<string, string>[]): Promise<TwoVaults> {
  const hub = await new TwoVaults('\nprojects: { shop: { variables: { one: x } } }').apply('dev')
  await hub.promote()
  for (const data of versions) await hub.post('dev', 'data', 'connections/db', { data })
  return hub
}

const promoting = (hub: TwoVaults, ...words: string[]) =>
  runPlenum(['promote', '--from', 'dev', '--to', 'prod', '--yes', ...words], {
    cwd: hub.folder,
    env: {
      HOME: hub.folder,
      XDG_CONFIG_HOME: process.env.XDG_CONFIG_HOME,
      DEV_TOKEN: process.env.DEV_TOKEN,
      PROD_TOKEN: process.env.PROD_TOKEN,
    },
  }).then(clean)

describe('values entered for the target', () => {
  it('are in every version, and last until --overwrite names the entry', async () => {
    const hub = await hubWith({ ...DEV, extra: `{"token":"${CANARY}"}` }, DEV)
    await hub.promote(entering(OWN))
    expect(await inProd(hub)).toEqual([PROD])
    await hub.set('dev', 'db', 'password', `${CANARY}-dev2`)
    await hub.promote({ overwrite: true })
    expect((await hub.promote()).status).toBe('unchanged')

    const password = `${CANARY}-prod2`
    await hub.set('prod', 'db', 'password', password)
    await hub.promote()
    await hub.set('dev', 'db', 'schema', 'sales')
    await renameEntry(hub.open('dev'), 'db', 'dwh', HOW)
    expect(actions(await hub.promote())).toMatchObject({ dwh: 'blocked' })
    await renameEntry(hub.open('prod'), 'connection:db', 'dwh', HOW)
    await hub.promote()
    expect(await inProd(hub, 'dwh')).toEqual([PROD, { ...PROD, password }, { ...PROD, password, schema: 'sales' }])

    await hub.set('prod', 'dwh', 'schema', 'own')
    expect(actions(await hub.promote({ ids: ['dwh'] }))).toEqual({ dwh: 'conflict' })
    expect(actions(await hub.promote({ ids: ['dwh'], overwrite: true }))).toEqual({ dwh: 'held' })
    await hub.promote({ ids: ['dwh'], overwrite: true, shareSecrets: true })
    expect((await inProd(hub, 'dwh')).at(-1)).toEqual({ ...DEV, password: `${CANARY}-dev2`, schema: 'sales' })
  })

  it('are read from a stored record, and are not hidden by a URI in the source', async () => {
    const conn_uri = `postgres://app:${CANARY}-dev@localhost/sales`
    const hub = await hubWith(DEV, { conn_uri })
    const sample = readFileSync(new URL('../../older-hubs/promoted-2/custom-metadata.json', import.meta.url), 'utf8')
    await hub.post('prod', 'data', 'connections/db', { data: PROD })
    await hub.post('prod', 'metadata', 'connections/db', { custom_metadata: JSON.parse(sample) })
    await hub.promote()
    await hub.post('dev', 'data', 'connections/db', { data: { conn_uri, schema: 'ignored' } })
    expect(actions(await hub.promote())).toMatchObject({ db: 'blocked' })
    expect(await inProd(hub)).toEqual([PROD, { ...PROD, schema: 'sales' }])
  })

  it('reach the entries that refer to them, and leave nothing to apply', async () => {
    const hub = await new TwoVaults(`
projects:
  shop:
    connections: { db: { conn_type: postgres, host: localhost, login: app, password: { generate: {} } } }
    variables: { a_token: { vault: { path: airflow/connections/db, field: password } } }`).apply('dev')
    expect(actions(await hub.promote(entering(OWN)))).toEqual({ db: 'held', a_token: 'held' })
    await hub.promote({ ...entering(OWN), shareSecrets: true })
    expect(await hub.pending('prod')).toEqual([])
    expect((await hub.promote()).status).toBe('unchanged')
    expect(await inProd(hub)).toEqual([{ ...PROD, host: 'localhost' }])
    expect(await hub.versions('prod', 'variables/a_token')).toEqual([{ value: OWN.password }])
  })

  it('are asked for again if they are invalid', async () => {
    const hub = await hubWith({ conn_type: 'ssh', extra: `{"private_key":"${CANARY}"}` })
    const answers = ['-----BEGIN PRIVATE KEY-----', '']
    await hub.promote({
      shareSecrets: true,
      prompts: { offer: async () => true, ask: async () => sensitive(answers.shift() ?? '') },
    })
    expect(answers).toEqual([])
    expect(JSON.stringify(await inProd(hub))).not.toContain('BEGIN')
  })

  it.each([
    [1, 'blocked'],
    [2, 'mark'],
    [3, 'unchanged'],
  ])('are not replaced when an outage follows write %i', async (write, action) => {
    const hub = await hubWith(DEV)
    expect((await hub.promoteLosing(write, 'outage', 'db', entering(OWN))).status).toBe('unfinished')
    expect(actions(await hub.promote())).toMatchObject({ db: action })
    await hub.promote(entering(OWN))
    expect(actions(await hub.promote())).toMatchObject({ db: 'unchanged' })
    expect(await inProd(hub)).toEqual([PROD])
  })
})

it.each([
  ['a loopback host', { conn_type: 'http', host: 'http://LocalHost:8080/api' }],
  ['a secret', { ...DEV, host: 'db.example.com' }],
])('holds back %s until a flag shares it, and not again for other changes', async (_, data) => {
  const hub = await hubWith(data)
  await hub.write('dev', 'plain', 'a')
  const { status, stderr } = await promoting(hub, '--overwrite')
  expect([status, stderr]).toEqual([1, expect.stringContaining('[promotion-held]')])
  expect(actions(await hub.promote(entering({})))).toMatchObject({ db: 'held', plain: 'unchanged' })
  expect(await hub.stored('prod', 'connections/db')).toBeUndefined()
  expect((await promoting(hub, '--share-secrets')).status).toBe(0)
  expect(await inProd(hub)).toEqual([data])
  await hub.set('dev', 'db', 'schema', 'sales')
  expect(actions(await hub.promote())).toMatchObject({ db: 'update' })
})

it("copies no history that has the source's secret", async () => {
  const latest = { conn_type: 'postgres', host: 'db.example.com' }
  const hub = await hubWith(DEV, latest)
  await hub.promote()
  expect(await inProd(hub)).toEqual([latest])
})

it('fails for an entry that is deleted in the source only if it was named', async () => {
  const hub = await hubWith(DEV)
  await hub.post('dev', 'delete', 'connections/db', { versions: [1] })
  expect([(await promoting(hub)).status, (await promoting(hub, 'one')).status]).toEqual([0, 0])
  const { status, stderr } = await promoting(hub, 'one', 'db')
  expect([status, stderr]).toEqual([1, expect.stringContaining('[promotion-held]')])
})

it("copies another branch's entries only by name, and a UI's entries always", async () => {
  const hub = await hubWith()
  const main = hub.text()
  await hub.put('plenum.yaml', main.replace('one: x', 'one: x, applied: y')).apply('dev')
  await addEntry(hub.open('dev'), { kind: 'variable', id: 'added', value: sensitive('z') }, HOW)
  hub.put('plenum.yaml', main)
  for (const id of ['ui', 'unmarked']) await hub.write('dev', id, 'ab')
  await hub.post('dev', 'metadata', 'variables/ui', {
    custom_metadata: { 'managed-by': 'plenum', hub: hub.name, source: 'ui' },
  })
  await hub.post('dev', 'delete', 'variables/ui', { versions: [2] })
  await restoreEntry(hub.open('dev'), 'ui', 1, HOW)
  expect((await hub.promote({ overwrite: true })).verified).toEqual(['variable:ui', 'variable:unmarked'])
  expect((await hub.promote({ ids: ['added', 'applied'] })).verified).toEqual(['variable:added', 'variable:applied'])
})

it("takes only its project's lease for a named entry, and only after confirmation", async () => {
  const hub = await hubWith()
  const lease = () => readSecretVersions(clientOf('prod'), hub.name, leasePath(hub, 'shop'))
  await hub.set('dev', 'one', 'value', 'y')
  const { status } = await hub.promote({ ids: ['one'], approve: async () => (await lease()) === undefined })
  expect(status).toBe('done')
  expect(await lease()).toBeDefined()
})

it('blocks a source entry whose history is half copied', async () => {
  const hub = await hubWith(DEV)
  await hub.post('dev', 'metadata', 'connections/db', { custom_metadata: { 'plenum-history-open': 'restore 0 3' } })
  expect(actions(await hub.promote())).toMatchObject({ db: 'blocked' })
})

it('does not take the new id of a rename that was interrupted in the target', async () => {
  const hub = await hubWith(DEV)
  await hub.post('prod', 'data', 'connections/old', { data: PROD })
  await hub.post('prod', 'metadata', 'connections/old', { custom_metadata: { 'plenum-renaming-to': 'db' } })
  expect(actions(await hub.promote())).toMatchObject({ db: 'blocked' })
  await renameEntry(hub.open('prod'), 'old', 'db', HOW)
  expect(actions(await hub.promote())).toMatchObject({ db: 'conflict' })
})

describe('after a rename of a history with a gap', () => {
  async function renamed(own: string): Promise<TwoVaults> {
    const hub = await hubWith()
    await hub.write('dev', 'v', 'abc')
    await hub.promote()
    await hub.write('prod', 'v', own)
    for (const name of ['dev', 'prod'] as const) {
      await hub.post(name, 'destroy', 'variables/v', { versions: [2] })
      await renameEntry(hub.open(name), 'v', 'w', HOW)
    }
    await hub.write('dev', 'w', 'de')
    return hub
  }

  it('continues with the latest version', async () => {
    const hub = await renamed('')
    await hub.promote()
    expect(await hub.texts('prod', 'w')).toBe('ace')
  })

  it("keeps the target's own value, even if an older release did not renumber the record", async () => {
    const hub = await renamed('X')
    const marks = (await hub.stored('prod', 'variables/w'))?.customMetadata
    expect(marks).toMatchObject({ 'plenum-promoted': '1 dev 3 2' })
    expect(actions(await hub.promote())).toMatchObject({ w: 'conflict' })
    await hub.post('prod', 'metadata', 'variables/w', { custom_metadata: { ...marks, 'plenum-promoted': '1 dev 3 3' } })
    expect(actions(await hub.promote())).toMatchObject({ w: 'conflict' })
  })
})

it('records the environment in a Vault that it sets up', async () => {
  const hub = await hubWith()
  expect(await readSecretVersions(clientOf('prod'), hub.name, environmentPath(hub))).toBeDefined()
})

it('treats an address in `extra` as a host', async () => {
  const hub = await hubWith({ conn_type: 'kafka', extra: { 'bootstrap.servers': 'localhost:9092', 'group.id': 'a' } })
  expect(actions(await hub.promote())).toMatchObject({ db: 'held' })
})
