import { expect, it, onTestFinished } from 'vitest'
import { World } from './world.helper.ts'

it('refuses to renew a role whose revocation was killed before it destroyed the secret ID', async () => {
  const world = await World.create(undefined)
  onTestFinished(() => world.close())
  await world.setUp()
  const at = world.alice
  const revoke = { at, line: 'revoke role:project-trading -e prod --yes' }
  const { writes } = await world.run({ ...revoke, line: revoke.line.replace('trading', 'analytics') })
  const write = writes.findIndex((one) => one.endsWith('/destroy')) + 1
  expect((await world.run(revoke, { cut: { write, arrives: false } })).cutAt).toMatch(/destroy$/)
  const { status, output } = await world.run({ at, line: 'credentials renew project-trading -e prod' })
  expect(output).toContain('while the role is revoked')
  expect(status).toBe(1)
})
