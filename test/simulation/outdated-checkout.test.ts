import { expect, it } from 'vitest'
import { CANARY } from './hub.helper.ts'
import { IMPORT } from './world.helper.ts'
import { startWorld } from './test-world.helper.ts'

const FIELDS = { conn_type: 'http', password: { generate: {} } }

it.each([
  { change: 'moved to another project', former: 'trading', owner: 'analytics' },
  { change: 'moved to a new project', former: 'trading', owner: 'research' },
  { change: 'is no longer shared', former: 'analytics', owner: 'trading' },
])('gives no access back from an outdated checkout after an entry $change', async ({ former, owner }) => {
  const world = await startWorld()
  const { alice, bob } = world
  const { prod } = world.vaults
  const token = await prod.tokenWith([`plenum-${world.hub}-read-${former}`])
  const mayRead = async () => (await prod.read(world.hub, 'airflow/connections/prices', token)) !== undefined
  const declaration = { ...alice.declaration, teams: 'moving' as const }
  const apply = async () => {
    alice.declaration = declaration
    return [(await world.run({ at: alice, line: 'apply -e prod --yes' })).status, await mayRead()]
  }
  expect(await apply()).toEqual([0, true])
  bob.declaration = declaration
  const { projects } = declaration
  delete projects['trading']?.connections?.['prices']
  projects[owner] = { ...projects[owner], connections: { ...projects[owner]?.connections, prices: FIELDS } }
  expect(await apply()).toEqual([0, false])

  for (const line of [`add variable fresh --project ${former} --yes`, IMPORT]) {
    const { status, output } = await world.run({ at: bob, line: `${line} -e prod`, input: `${CANARY}new` })
    expect([status, await mayRead()], output).toEqual([0, false])
    expect(output).toContain('which projects may use prices')
  }
})

it("does not write a value from the old id's history to a new id that already exists", async () => {
  const world = await startWorld()
  const at = world.alice
  const outdated = at.read('.env')
  await world.run({ at, line: 'set broker password -e dev --yes', input: `${CANARY}second` })
  at.write('plenum.yaml', at.read('plenum.yaml').replace('broker:', 'broker_v2:'))
  await world.run({ at, line: 'set broker_v2 password -e dev --yes', input: `${CANARY}third` })
  at.write('.env', outdated)
  for (const apply of ['first', 'second']) {
    const { status } = await world.run({ at, line: 'apply -e dev --yes' })
    const stored = (await world.contents('dev')).get('airflow/connections/trading/broker_v2')
    expect([status, stored?.live?.['password']], apply).toEqual([1, `${CANARY}third`])
  }
})

it("does not confirm one team's guess at an old password of another team's deleted entry", async () => {
  const world = await startWorld()
  const at = world.alice
  const guess = at.variables()['BROKER_PASSWORD']
  const env = at.read('.env')
  const apply = (password: string | undefined) => {
    at.write('.env', `${env}\nOURS=${password}\nTHEIRS=${password}\n`)
    return world.run({ at, line: 'apply -e dev --yes' })
  }
  await world.run({ at, line: 'set broker password -e dev --yes', input: `${CANARY}second` })
  const { declaration } = at
  const { trading, analytics } = declaration.projects
  const fields = (name: string) => ({ conn_type: 'http', password: { env: name } })
  delete trading?.connections?.['broker']
  Object.assign(trading?.connections ?? {}, { ours: fields('OURS') })
  Object.assign(analytics?.connections ?? {}, { theirs: fields('THEIRS') })
  at.declaration = declaration
  const first = await apply(`${CANARY}other`)
  expect(first.status, first.output).toBe(0)
  const { output } = await apply(guess)
  expect(output.match(/(?<=! connection +)\w+/g)).toEqual(['ours'])
})

it('keeps an old password out of an entry whose ID and team changed at once', async () => {
  const world = await startWorld()
  const at = world.alice
  const outdated = at.read('.env')
  await world.run({ at, line: 'set broker password -e dev --yes', input: `${CANARY}second` })
  const { declaration } = at
  const { trading, analytics } = declaration.projects
  analytics.connections['broker_v2'] = trading.connections['broker']
  delete trading.connections['broker']
  at.declaration = declaration
  const apply = () => world.run({ at, line: 'apply -e dev --yes --at-once' })
  expect((await apply()).status).toBe(0)
  at.write('.env', outdated)
  const { status } = await apply()
  const stored = (await world.contents('dev')).get('airflow/connections/analytics/broker_v2')
  expect([status, stored?.live?.['password']]).toEqual([1, `${CANARY}second`])
})

it('keeps an old password out after an overwrite gave the ID from before a rename to another team', async () => {
  const world = await startWorld()
  const at = world.alice
  const [outdated, declaration] = [at.read('.env'), at.declaration]
  await world.run({ at, line: 'set broker password -e dev --yes', input: `${CANARY}second` })
  await world.run({ at, line: 'rename broker broker_v2 -e dev --yes' })
  const { trading, analytics } = declaration.projects
  analytics.connections['broker'] = trading.connections['broker']
  delete trading.connections['broker']
  at.declaration = declaration
  at.write('.env', `${outdated}\nBROKER_PASSWORD=${CANARY}third\n`)
  expect((await world.run({ at, line: 'apply -e dev --yes --at-once --overwrite' })).status).toBe(0)
  await world.run({ at, line: 'rename broker broker_v3 -e dev --yes' })
  at.write('.env', outdated)
  const { status } = await world.run({ at, line: 'apply -e dev --yes' })
  const stored = (await world.contents('dev')).get('airflow/connections/analytics/broker_v3')
  expect([status, stored?.live?.['password']]).toEqual([1, `${CANARY}third`])
})

it("searches another team's digests for a former ID only once that ID is free", async () => {
  const world = await startWorld()
  const at = world.alice
  const guess = at.variables()['BROKER_PASSWORD']
  const { declaration } = at
  const { trading, analytics } = declaration.projects
  const apply = async () => {
    at.declaration = declaration
    expect((await world.run({ at, line: 'apply -e dev --yes' })).status).toBe(0)
  }
  await world.run({ at, line: 'set broker password -e dev --yes', input: `${CANARY}second` })
  const env = at.read('.env')
  at.write('.env', `${env}\nTHEIRS=${CANARY}other\n`)
  analytics.connections['theirs'] = { conn_type: 'http', password: { env: 'THEIRS' } }
  trading.connections['ours'] = trading.connections['broker']
  delete trading.connections['broker']
  await apply()

  const isHeldAs = async (formerId: string) => {
    const path = 'airflow/connections/analytics/theirs'
    const { marks } = (await world.contents('dev')).get(path)
    await world.vaults.dev.request('POST', `${world.hub}/metadata/${path}`, {
      custom_metadata: { ...marks, 'plenum-renamed-from': formerId },
    })
    at.write('.env', `${env}\nTHEIRS=${guess}\n`)
    return /! connection +theirs/.test((await world.run({ at, line: 'plan -e dev' })).output)
  }
  expect([await isHeldAs('*'), await isHeldAs('ours')]).toEqual([false, false])
  delete trading.connections['ours']
  at.declaration = declaration
  expect(await isHeldAs('ours')).toBe(true)
})
