import { expect, it } from 'vitest'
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
