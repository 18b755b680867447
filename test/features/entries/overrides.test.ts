/** Tests the plan and the entry commands in a hub with per-environment overrides. */
import { describe, expect, it } from 'vitest'
import { addEntry } from '../../../src/features/entries/add.ts'
import { removeEntry } from '../../../src/features/entries/remove.ts'
import { renameEntry } from '../../../src/features/entries/rename.ts'
import { restoreEntry } from '../../../src/features/entries/restore.ts'
import { PLAIN } from '../../../src/terminal/screen.ts'
import { planHub, sensitive } from '../../../src/api/index.ts'
import { openImportHub } from '../../../src/features/import/import-hub.ts'
import { renderPlan } from '../../../src/core/plan/index.ts'
import { HOW, TwoVaults, useTwoVaults } from '../../support/two-vaults.helper.ts'

useTwoVaults()

const OVERRIDES = `
      shop:
        connections:
          db: { host: prod-db, port: 6432 }
        variables:
          mock: null
          pager: { vault: { path: airflow/variables/phone, field: value } }`
const PROJECTS = `
    env_files: [prod.env]
env_files: [dev.env]
projects:
  shop:
    connections:
      db: { conn_type: postgres, host: dev-db, schema: shop, password: { env: DB_PASSWORD } }
    variables: { mock: fake, phone: nine }`

describe.each([
  ['plenum.yaml', OVERRIDES],
  ['prod.yaml', ' prod.yaml'],
])('overrides in %s', (file, written) => {
  const made = () =>
    new TwoVaults(`\n    overrides:${written}${PROJECTS}`)
      .put('prod.yaml', `${OVERRIDES}\n`)
      .put('dev.env', 'DB_PASSWORD=d\n')
      .put('prod.env', 'DB_PASSWORD=p\n')
  const applied = async () => (await made().apply('dev')).apply('prod')

  it('are shown in the plan', async () => {
    const text = async (environment: 'dev' | 'prod') =>
      renderPlan(await planHub(made().open(environment), HOW), { paint: PLAIN, all: true, now: 0 })
    expect(await text('prod')).toMatch(
      new RegExp(
        String.raw`from plenum.yaml:\d+:7: conn_type, password \(\$DB_PASSWORD\), schema\n +from the overrides of prod, ${file}:\d+:11: host, port`,
      ),
    )
    expect(await text('dev')).not.toContain('from ')
  })

  it('are updated when a field that they override changes', async () => {
    const hub = await applied()
    expect((await hub.set('prod', 'db', 'host', 'other')).notes).toEqual([])
    expect((await hub.set('prod', 'db', 'password', 'new')).notes).toEqual([
      expect.stringContaining('also update DB_PASSWORD'),
    ])
    expect((await hub.set('dev', 'db', 'host', 'local')).notes).toEqual([])
    await hub.set('prod', 'db', 'host', null)
    await hub.set('prod', 'db', 'port', null)
    expect(hub.text(file)).toContain('db: { host: null }')
    await hub.set('prod', 'db', 'host', 'back')
    expect([await hub.pending('dev'), await hub.pending('prod')]).toEqual([[], []])
    expect((await hub.set('prod', 'db', 'schema', 'both')).notes).toEqual([expect.stringContaining('apply -e dev')])
  })

  it('are removed and restored with their entry', async () => {
    const hub = await applied()
    const before = [hub.text(), hub.text(file)]
    for (const [environment, id] of [
      ['dev', 'db'],
      ['prod', 'pager'],
      ['dev', 'mock'],
    ] as const) {
      await removeEntry(hub.open(environment), id, HOW)
      expect(hub.text(file)).not.toContain(`${id}:`)
      await restoreEntry(hub.open(environment), id, 1, HOW)
      expect([hub.text(), hub.text(file)]).toEqual(before)
    }
    await expect(removeEntry(hub.open('dev'), 'phone', HOW)).rejects.toMatchObject({ code: 'entry-in-use' })
  })

  it('are renamed with their entry', async () => {
    const hub = await applied()
    for (const environment of ['dev', 'prod'] as const)
      for (const id of ['db', 'phone']) await renameEntry(hub.open(environment), id, `${id}2`, HOW)
    await renameEntry(hub.open('prod'), 'pager', 'pager2', HOW)
    expect([await hub.pending('dev'), await hub.pending('prod')]).toEqual([[], []])
  })

  it('prevent add and import from redeclaring their entries', async () => {
    const hub = await applied()
    const mock = { kind: 'variable', id: 'mock', project: 'shop' } as const
    await expect(addEntry(hub.open('prod'), { ...mock, value: sensitive('x') }, HOW)).rejects.toThrow(
      'variable mock is excluded',
    )
    const importing = openImportHub({ hub: hub.folder, environment: 'prod' }, HOW.observer, [])
    expect(() => importing.declaring([mock])).toThrow('variable mock is excluded')
    expect(importing.declaring([{ ...mock, id: 'pager' }]).changed).toEqual([])
  })
})
