import { expect, it } from 'vitest'
import { entriesOf } from './hub.helper.ts'
import { Values } from './model.helper.ts'
import { startWorld } from './test-world.helper.ts'

it('counts the return of a revoked value as a failure, even if the command was asked for it', async () => {
  const world = await startWorld()
  const at = world.alice
  const [{ name, path }] = entriesOf(at.declaration)
  const first = await world.contents('prod')
  await world.run({ at, line: `set ${name} password -e prod --yes`, input: 'canary-next' })
  const values = new Values(await world.contents('prod'))
  const ordered = {
    orders: () => true,
    mayRevert: () => true,
    wasRevoked: () => true,
    renames: () => false,
    passing: new Set(),
  }
  expect(new Values(values.contents).update(first, ordered).back).toEqual([])
  values.revoked.set(new Values(first).secret(path), name)
  expect(values.update(first, ordered).back).toContainEqual(expect.stringContaining(`${path} has the revoked value`))
})
