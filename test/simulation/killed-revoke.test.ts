import { expect, it } from 'vitest'
import { entriesOf } from './hub.helper.ts'
import { Oracle } from './invariants.helper.ts'
import { startWorld } from './test-world.helper.ts'

it('refuses to renew a role whose revocation was killed before it destroyed the secret ID', async () => {
  const world = await startWorld()
  const at = world.alice
  const revoke = { at, line: 'revoke role:project-trading -e prod --yes' }
  const { writes } = await world.run({ ...revoke, line: revoke.line.replace('trading', 'analytics') })
  const write = writes.findIndex((one) => one.endsWith('/destroy')) + 1
  expect((await world.run(revoke, { cut: { write, arrives: false } })).cutAt).toMatch(/destroy$/)
  const { status, output } = await world.run({ at, line: 'credentials renew project-trading -e prod' })
  expect(output).toContain('while the role is revoked')
  expect(status).toBe(1)
})

it('keeps a role denied when `up` fetches its new role ID, and ends that login when `revoke` is repeated', async () => {
  const world = await startWorld()
  const oracle = await Oracle.watch(world)
  const revoke = { at: world.bob, line: 'revoke role:team-trading -e prod --yes' }
  const { writes } = await world.run({ ...revoke, line: revoke.line.replace('team-trading', 'project-analytics') })
  const write = writes.findIndex((one) => one.endsWith('/role-id')) + 1
  expect((await world.run(revoke, { cut: { write, arrives: true } })).cutAt).toMatch(/role-id$/)
  expect((await world.run({ at: world.alice, line: 'up -e prod --yes' })).status).toBe(1)
  await oracle.access.refresh()
  const [broker] = entriesOf(world.alice.declaration)
  expect(await oracle.failingLookups(broker)).toEqual(['team-trading is denied broker'])
  await world.run(revoke)
  await oracle.access.refresh()
  expect(await oracle.failingLookups(broker)).toEqual(['team-trading cannot log in to read broker'])
})
