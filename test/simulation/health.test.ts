/** Gives a working hub one fault at a time. In a random run, another problem may be the reason that a check fails. */
import { expect, it } from 'vitest'
import { VIEWS } from './health.helper.ts'
import { entriesOf } from './hub.helper.ts'
import { Oracle } from './invariants.helper.ts'
import { startWorld } from './test-world.helper.ts'

it('makes each health command fail for a single fault', async () => {
  const world = await startWorld()
  const { prod } = world.vaults
  const expectAll = async (outcome: string): Promise<void> =>
    expect(await (await Oracle.watch(world)).checkHealth(true, false)).toEqual(VIEWS.map((view) => [view, outcome]))
  const repair = async (): Promise<void> => {
    await world.run({ at: world.alice, line: 'up -e prod --yes --overwrite' })
    await expectAll('green')
  }
  const [original, copy] = entriesOf(world.alice.declaration).find(({ paths }) => paths.length > 1).paths
  await expectAll('green')

  await prod.request('DELETE', `hub/data/${copy}`)
  await expectAll('broken')
  await repair()

  const role = 'team-trading'
  await prod.request('POST', `auth/approle/role/plenum-hub-${role}/secret-id/destroy`, {
    secret_id: world.credential(role).secret_id,
  })
  await expectAll('broken')
  await repair()

  const data = { ...(await world.contents('prod')).get(original).live, password: 'canary-outdated' }
  await prod.request('POST', `hub/data/${copy}`, { data })
  await expectAll('broken')
})
