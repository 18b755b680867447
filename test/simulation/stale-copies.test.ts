/** Sequences in which `set` could succeed and leave another team with the old password. */
import { expect, it, onTestFinished } from 'vitest'
import { CANARY } from './hub.helper.ts'
import { World } from './world.helper.ts'

const input = `${CANARY}new`

async function start() {
  const world = await World.create(undefined)
  onTestFinished(() => world.close())
  await world.setUp()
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

it("fails, also when repeated, until the user's policy covers a renamed copy", async () => {
  const { world, copy } = await start()
  const at = world.alice
  const set = { at, as: [`plenum-${world.hub}-edit-trading`], line: 'set quotes password -e prod --yes', input }
  await world.run({ at, line: 'rename prices quotes -e prod --yes' })
  expect([(await world.run(set)).status, (await world.run(set)).status]).toEqual([1, 1])
  await world.run({ at, line: 'apply -e prod --yes' })
  expect([(await world.run(set)).status, await copy('quotes')]).toEqual([0, input])
})
