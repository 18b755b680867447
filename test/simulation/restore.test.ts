import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { Oracle } from './invariants.helper.ts'
import { startWorld } from './test-world.helper.ts'

const KEYS = '--recipient ~/backup.pub --shares ~/shares'

async function backedUp() {
  const world = await startWorld()
  const run = (line: string) =>
    world.run({ at: world.alice, line: `${line} -e prod`, ...(line.startsWith('backup') && { as: 'admin' }) })
  const must = async (line: string) => {
    const { status, output } = await run(line)
    expect(status, output).toBe(0)
  }
  await must('rotate warehouse --yes --after 0s')
  await must(`backup --to ~/backups ${KEYS}`)
  const name = readdirSync(join(world.folder, 'backups')).find((file) => file.endsWith('.snap.age'))
  const restore = `backup restore ${name?.replace('.snap.age', '')} --overwrite --from ~/backups --identity ~/backup.key ${KEYS} --yes`
  return { world, run, must, restore }
}

it.each([
  ['apply --yes', 'moving', 'warehouse'],
  ['rename warehouse depot --yes', 'apart', 'depot'],
] as const)('reports a rotated login as untested if the backup predates `%s`', async (move, teams, id) => {
  const { world, run, must, restore } = await backedUp()
  world.alice.declaration = { ...world.alice.declaration, teams }
  for (const line of [move, restore, move]) await must(line)
  expect((await run('status --json')).output).toContain(`${id} has not been tested`)
})

it("fails `verify` until an entry's killed restore is repeated, while the other commands still find a fault", async () => {
  const { world, must, restore } = await backedUp()
  const line = restore.replace('--overwrite', '--entry warehouse').replace(' --recipient ~/backup.pub', '')
  await must('rotate warehouse --yes --after 0s')
  await must('revoke role:project-trading --yes')
  const killed = await world.run({ at: world.alice, line: `${line} -e prod` }, { cut: { write: 1, arrives: false } })
  expect(killed.cutAt).toMatch(/warehouse$/)
  const oracle = await Oracle.watch(world)
  // The role reads only a service secret, which `why` does not trace.
  const broken = { verify: 'broken', status: 'broken', monitor: 'broken' }
  expect(Object.fromEntries(await oracle.checkHealth(true, 'entry'))).toEqual({ ...broken, verify: 'blind' })
  await must(line)
  expect(Object.fromEntries(await (await Oracle.watch(world)).checkHealth(true))).toEqual(broken)
})

it('fails `status` for a rejected login both during a killed restore and after it is repeated', async () => {
  const { world, run, must, restore } = await backedUp()
  await must('rotate warehouse --yes --after 0s')
  const action = { at: world.alice, line: `${restore} -e prod`, as: 'admin' } as const
  const killed = await world.run(action, { cut: { write: 4, arrives: false } })
  expect(killed.cutAt).toMatch(/PATCH .*(?:ledger|warehouse)$/)
  const outcomes = async (restoring?: 'everything') =>
    Object.fromEntries(await (await Oracle.watch(world)).checkHealth(false, restoring))
  expect(await outcomes('everything')).toEqual({ status: 'blind', monitor: 'blind' })
  await run(restore)
  expect(await outcomes()).toEqual({ status: 'broken', monitor: 'broken' })
})

it('reapplies the retirement of a secret ID whose role was revoked too', async () => {
  const { run, must, restore } = await backedUp()
  for (const line of [
    'credentials renew project-trading',
    'credentials retire project-trading --yes',
    'revoke role:project-trading --yes',
  ])
    await must(line)
  const { status, output } = await run(restore)
  expect(status, output).toBe(0)
})
