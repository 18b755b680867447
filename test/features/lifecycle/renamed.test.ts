/** Checks that an apply moves the entries that plenum.yaml lists under `renamed`. */
import { expect, it } from 'vitest'
import { isApplied } from '../../../src/api/index.ts'
import { restoreEntry } from '../../../src/features/entries/restore.ts'
import { agreeing } from '../../support/people.helper.ts'
import { field } from '../../support/target.helper.ts'
import { TeamsHub, useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()

const DB = '{ conn_type: http, host: first, password: { generate: {} } }'
const KEY = '{ key: { generate: {} } }'
const OLD = `
shop:
  connections: { orders: ${DB} }
  variables: { region: { external: true } }
  secrets: { api: ${KEY} }
mill:
  variables: { grain: rye }`
const NEW = `
shop:
  connections: { sales: ${DB.replace('first', 'second')} }
  variables: { area: { external: true } }
  secrets: { gateway: ${KEY} }
  renamed: { connections: { orders: deals, deals: sales }, variables: { region: area }, secrets: { api: gateway } }
mill:
  variables: { grain: rye }`

async function applied(teams = 'together', projects = OLD) {
  const hub = new TeamsHub().declare({ projects, teams })
  await hub.apply()
  await hub.write(`variables/${teams === 'apart' ? 'shop/' : ''}region`, { value: 'north' })
  await hub.edit('first', 'second').apply()
  return hub
}

async function read(hub, path) {
  const answer = await hub.target.request('GET', `${hub.name}/data/${path}`)
  return answer.status === 200 ? field(answer, 'data', 'data') : answer.status
}

async function as(hub, policy, work) {
  const body = { policies: [`plenum-${hub.name}-${policy}`] }
  const answer = await hub.target.request('POST', 'auth/token/create', { body })
  return hub.withToken(field(answer, 'auth', 'client_token'), work)
}

const blocked = ({ plan }) => plan.blocked.map(({ address }) => address)

it.each([
  ['together', 'ci', undefined],
  ['moving', 'ci', undefined],
  ['apart', 'ci', undefined],
  ['apart', 'ci-shop', 'shop'],
])('moves every kind with its history, with teams %s and the role %s', async (teams, role, project) => {
  const hub = await applied(teams)
  const team = teams === 'apart' ? 'shop/' : ''
  const readAll = (connection, variable, secret) =>
    Promise.all([
      hub.read(`connections/${team}${connection}`),
      hub.read(`connections/${team}${connection}?version=1`),
      hub.read(`variables/${team}${variable}`),
      read(hub, `projects/shop/${secret}`),
    ])
  const before = await readAll('orders', 'region', 'api')
  expect(before).not.toContain(404)
  const result = await as(hub, role, () => hub.declare({ projects: NEW }).apply({ project }))
  expect([isApplied(result), result.applied.notDone]).toEqual([true, []])
  expect(await readAll('sales', 'area', 'gateway')).toEqual(before)
  expect(await readAll('orders', 'region', 'api')).toEqual([404, 404, 404, 404])
  expect((await hub.plan()).changes).toEqual([])
})

it("moves a shared entry's copies, which a team's pipeline leaves to the hub's", async () => {
  const share = (text) => text.replace('conn_type', 'share_with: [mill], conn_type')
  const hub = await applied('apart', share(OLD))
  const before = await hub.read('connections/mill/orders')
  const readAll = () =>
    Promise.all(['shop/orders', 'mill/orders', 'shop/sales', 'mill/sales'].map((one) => hub.read(`connections/${one}`)))
  hub.declare({ projects: share(NEW) })
  await expect(as(hub, 'ci-shop', () => hub.apply({ project: 'shop' }))).rejects.toThrow('must be updated')
  expect(await readAll()).toEqual([before, before, 404, 404])
  expect(isApplied(await hub.apply())).toBe(true)
  expect(await readAll()).toEqual([404, 404, before, before])
})

it('lets no older checkout restore the former ID', async () => {
  const hub = await applied()
  await hub.declare({ projects: NEW }).apply()
  const restored = restoreEntry(hub.declare({ projects: OLD }).open(), 'region', 1, agreeing())
  await expect(restored).rejects.toMatchObject({ code: 'entry-decided-elsewhere' })
  expect(await hub.read('variables/region')).toBe(404)
})

it('keeps a value that is written to the former ID after the move', async () => {
  const hub = await applied()
  await hub.declare({ projects: NEW }).apply()
  await hub.write('variables/region', { value: 'south' })
  await hub.apply()
  expect([await hub.read('variables/region'), await hub.read('variables/area')]).toEqual([
    { value: 'south' },
    { value: 'north' },
  ])
})

it('follows a connection to another project, also one project at a time', async () => {
  const hub = await applied()
  const before = await hub.read('connections/orders')
  const moved = `shop: { renamed: { connections: { orders: sales } } }\nmill: { connections: { sales: ${DB} } }`
  for (const project of ['shop', 'mill']) await hub.declare({ projects: moved }).apply({ project })
  expect([await hub.read('connections/orders'), await hub.read('connections/sales')]).toEqual([
    404,
    { ...before, host: 'first' },
  ])
})

it("takes another team's entry only with --hand-over", async () => {
  const hub = await applied('apart')
  const readAll = (team, connection, secret) =>
    Promise.all([hub.read(`connections/${team}/${connection}`), read(hub, `projects/${team}/${secret}`)])
  const before = await readAll('shop', 'orders', 'api')
  hub.declare({
    projects: `
shop: { variables: { region: { external: true } }, renamed: { secrets: { api: mill/api } } }
mill:
  connections: { ours: ${DB.replace('first', 'second')} }
  secrets: { api: ${KEY} }
  renamed: { connections: { orders: ours } }`,
  })
  expect(blocked(await hub.apply({ overwrite: true }))).toEqual(['connection:ours', 'secret:mill/api'])
  expect([await readAll('shop', 'orders', 'api'), await readAll('mill', 'ours', 'api')]).toEqual([before, [404, 404]])
  expect(isApplied(await hub.apply({ handOver: ['ours', 'mill/api'] }))).toBe(true)
  expect([await readAll('shop', 'orders', 'api'), await readAll('mill', 'ours', 'api')]).toEqual([[404, 404], before])
})

it('leaves an entry that this hub never declared', async () => {
  const hub = await applied()
  await hub.write('variables/theirs', { value: 'x' })
  hub.edit('grain: rye }', 'ours: { external: true } }\n  renamed: { variables: { theirs: ours } }')
  expect([blocked(await hub.apply()), await hub.read('variables/theirs')]).toEqual([['variable:ours'], { value: 'x' }])
})

it('rejects a former ID that is still declared', async () => {
  const hub = new TeamsHub().declare({ projects: `${OLD}\n  renamed: { variables: { region: grain } }` })
  expect(() => hub.open()).toThrow(
    expect.objectContaining({ problems: [expect.objectContaining({ code: 'hub-renamed' })] }),
  )
})

const post = (hub, path, body) => hub.target.request('POST', `${hub.name}/${path}`, { body })

it.each(
  Object.entries({
    'the new ID has another value': (hub) => hub.write('connections/sales', { conn_type: 'http' }),
    'the role cannot copy its settings': (hub) =>
      post(hub, 'metadata/airflow/connections/orders', { max_versions: 30 }),
    'its rotation is unfinished': (hub) =>
      post(hub, `data/plenum/${hub.name}/rotation/records/connection/orders`, { data: { open: { stage: 'set' } } }),
  }),
)('keeps the old entry if %s', async (_, prepare) => {
  const hub = await applied()
  await prepare(hub)
  const readBoth = () => Promise.all([hub.read('connections/orders'), hub.read('connections/sales')])
  const before = await readBoth()
  expect(isApplied(await as(hub, 'ci', () => hub.declare({ projects: NEW }).apply()))).toBe(false)
  expect(await readBoth()).toEqual(before)
})
