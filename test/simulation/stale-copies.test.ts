/** Sequences in which `set` could succeed and leave another team with the old password. */
import { expect, it } from 'vitest'
import { CANARY } from './hub.helper.ts'
import { startWorld } from './test-world.helper.ts'

const input = `${CANARY}new`

async function start() {
  const world = await startWorld()
  const { prod } = world.vaults
  const copy = async (id: string) =>
    (await prod.read(world.hub, `airflow/connections/analytics/${id}`, prod.token))?.['password']
  return { world, copy }
}

it('updates a copy that the checkout does not declare', async () => {
  const { world, copy } = await start()
  const { declaration } = world.bob
  delete declaration.projects['trading']?.connections?.['prices']?.['share_with']
  world.bob.declaration = declaration
  const { status, output } = await world.run({ at: world.bob, line: 'set prices password -e prod --yes', input })
  expect([status, await copy('prices')]).toEqual([0, input])
  expect(output).toContain('gets this value too')
})

it('does not overwrite an unrelated entry that the catalog lists as a copy', async () => {
  const { world } = await start()
  const { prod } = world.vaults
  const [catalog, other] = [`plenum/${world.hub}/catalog/trading`, 'airflow/connections/analytics/own']
  const stored = String((await prod.read(world.hub, catalog, prod.token))?.['json'])
  const json = stored.replace('airflow/connections/analytics/prices', other)
  expect(json).not.toBe(stored)
  await prod.request('POST', `${world.hub}/data/${catalog}`, { data: { json } })
  await prod.request('POST', `${world.hub}/data/${other}`, { data: { password: 'theirs' } })
  expect((await world.run({ at: world.bob, line: 'set prices password -e prod --yes', input })).status).toBe(0)
  expect(await prod.read(world.hub, other, prod.token)).toEqual({ password: 'theirs' })
})

it("fails, also when repeated, until the user's policy covers a renamed copy", async () => {
  const { world, copy } = await start()
  const at = world.alice
  const set = { at, as: [`plenum-${world.hub}-edit-trading`], line: 'set quotes password -e prod --yes', input }
  await world.run({ at, line: 'rename prices quotes -e prod --yes' })
  expect([(await world.run(set)).status, (await world.run(set)).status]).toEqual([1, 1])
  await world.run({ at, line: 'apply -e prod --yes' })
  expect([(await world.run(set)).status, await copy('quotes')]).toEqual([0, input])
})

it("keeps the new owner's copy current when `set` runs during a hand-over", async () => {
  const { world } = await start()
  const { alice, bob } = world
  const apply = { at: alice, line: 'apply -e prod --yes' }
  const declaration = { ...alice.declaration, teams: 'moving' as const }
  const fields = { conn_type: 'http', password: { generate: {} } }
  Object.assign(declaration.projects['trading']?.connections ?? {}, { prices: fields })
  alice.declaration = declaration
  expect((await world.run(apply)).status).toBe(0)

  for (let write = 1; write <= 10; write += 1) {
    const [from, to] = write % 2 === 1 ? ['trading', 'analytics'] : ['analytics', 'trading']
    bob.declaration = declaration
    delete declaration.projects[from]?.connections?.['prices']
    Object.assign(declaration.projects[to]?.connections ?? {}, { prices: fields })
    alice.declaration = declaration
    const set = { at: bob, line: 'set prices password -e prod --yes', input: `${input}${write}` }
    const [, { output }] = await world.runAtOnce(apply, set, write)
    const contents = await world.contents('prod')
    const served = (folder: string) => contents.get(`airflow/connections/${folder}prices`)?.live?.['password']
    expect([served(`${from}/`), served(`${to}/`)], `write ${write}: ${output}`).toEqual([undefined, served('')])
  }
})
