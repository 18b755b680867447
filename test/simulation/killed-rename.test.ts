/** Sequences that the simulation found, at every point where a killed rename leaves the old ID in Vault. */
import { expect, it } from 'vitest'
import { CANARY } from './hub.helper.ts'
import { startWorld } from './test-world.helper.ts'

it('keeps a password that an outdated checkout sets after a killed rename', async () => {
  const world = await startWorld()
  const { alice, bob, hub } = world
  const { prod } = world.vaults
  const served = async (id: string, team = 'trading') =>
    (await prod.read(hub, `airflow/connections/${team}/${id}`, prod.token))?.['password']
  const apply = { at: bob, line: 'apply -e prod --yes' }

  // Each round renames a new entry, until the kill comes after its deletion.
  for (let write = 1; ; write += 1) {
    const [old, renamed, input] = [`old${write}`, `new${write}`, `${CANARY}${write}`]
    const { declaration } = bob
    const fields = { conn_type: 'http', password: { generate: {} }, share_with: ['analytics'] }
    Object.assign(declaration.projects['trading']?.connections ?? {}, { [old]: fields })
    for (const checkout of [alice, bob]) checkout.declaration = declaration
    expect((await world.run(apply)).status).toBe(0)

    const rename = { at: bob, line: `rename ${old} ${renamed} -e prod --yes` }
    const { cutAt } = await world.run(rename, { cut: { write, arrives: true } })
    if ((await served(old)) === undefined) return expect(write).toBeGreaterThan(4)
    const set = await world.run({ at: alice, line: `set ${old} password -e prod --yes`, input })
    const password = set.status === 0 ? input : await served(old)

    await world.run(apply)
    expect(await served(old), cutAt).toBe(password)
    await world.run(rename)
    const { status, output } = await world.run(apply)
    expect(status, `${cutAt}\n${output}`).toBe(0)
    const now = [await served(old), await served(renamed), await served(renamed, 'analytics')]
    expect(now, cutAt).toEqual([undefined, password, password])
  }
})

it.each(['changed', 'handed over'])('finishes a killed rename after the new ID was %s', async (what) => {
  const world = await startWorld()
  const { bob: at, hub } = world
  const { prod } = world.vaults
  const served = async (path: string) => (await prod.read(hub, `airflow/connections/${path}`, prod.token))?.['password']
  const must = async (line: string, input = '') => {
    const { status, output } = await world.run({ at, line: `${line} -e prod --yes`, input })
    expect(status, `${line}\n${output}`).toBe(0)
  }
  const declare = (id: string, team: string) => {
    const { declaration } = at
    delete declaration.projects['trading']?.connections?.[id]
    const fields = { conn_type: 'http', password: { generate: {} } }
    Object.assign(declaration.projects[team]?.connections ?? {}, { [id]: fields })
    at.declaration = declaration
  }

  for (let write = 1, tried = 0; ; write += 1) {
    const [old, renamed] = [`old${write}`, `new${write}`]
    declare(old, 'trading')
    await must('apply')
    await world.run({ at, line: `rename ${old} ${renamed} -e prod --yes` }, { cut: { write, arrives: true } })
    let [password, team] = [await served(`trading/${old}`), 'trading']
    if (password === undefined) return expect(tried).toBeGreaterThan(1)
    if ((await served(`trading/${renamed}`)) !== undefined) {
      tried += 1
      if (what === 'changed') await must(`set ${renamed} password`, (password = `${CANARY}${write}`))
      else declare(renamed, (team = 'analytics'))
    }
    await must(`rename ${old} ${renamed}`)
    await must('apply')
    expect([await served(`trading/${old}`), await served(`${team}/${renamed}`)]).toEqual([undefined, password])
  }
})

it('keeps the entry when the pipeline hands the old ID over during an unfinished rename', async () => {
  const world = await startWorld()
  const { bob } = world
  const { declaration } = bob
  const stored = async (path: string) => (await world.contents('prod')).get(`airflow/connections/${path}`)?.live
  const before = await stored('trading/broker')
  const rename = { at: bob, line: 'rename broker broker_v2 -e prod --yes' }
  for (let write = 1; write < 9 && (await stored('trading/broker_v2')) === undefined; write += 1)
    await world.run(rename, { cut: { write, arrives: true } })
  const { trading, analytics } = declaration.projects
  Object.assign(analytics?.connections ?? {}, { broker: trading?.connections?.['broker'] })
  delete trading?.connections?.['broker']
  bob.declaration = declaration
  for (const run of ['first', 'second']) {
    const { output } = await world.run({ at: bob, as: [`plenum-${world.hub}-ci`], line: 'apply -e prod --yes' })
    expect(output, run).toContain('the rename to broker_v2 is unfinished')
    expect([await stored('trading/broker'), await stored('analytics/broker')], run).toEqual([before, undefined])
  }
})

it('says how to finish a rename that blocks a change of `teams`', async () => {
  const world = await startWorld()
  const at = world.bob
  const [apply, rename] = ['apply -e prod --yes --at-once', 'rename broker broker_v2 -e prod --yes']
  const run = (teams: 'moving' | 'apart', line: string) => {
    at.declaration = { ...at.declaration, teams }
    return world.run({ at, line })
  }
  await run('moving', apply)
  for (let write = 1; write < 9 && !(await world.contents('prod')).has('airflow/connections/broker_v2'); write += 1)
    await world.run({ at, line: rename }, { cut: { write, arrives: true } })
  expect((await run('apart', apply)).status).toBe(1)
  expect((await run('apart', rename)).output).toContain('set `teams` to the value that Vault uses')
  expect([(await run('moving', rename)).status, (await run('apart', apply)).status]).toEqual([0, 0])
})

it('leaves a half-copied ID that dev does not have to the rename, and fails `verify` until then', async () => {
  const world = await startWorld()
  const at = world.bob
  const served = async () => (await world.contents('prod')).get('airflow/connections/trading/broker_v2')?.live?.password
  const [rename, input] = [{ at, line: 'rename broker broker_v2 -e prod --yes' }, `${CANARY}newest`]
  await world.run({ at, line: 'set broker password -e prod --yes', input })
  await world.run(rename, { cut: { write: 4, arrives: true } })
  expect(await served()).toBe(`${CANARY}broker-0`)
  const { output } = await world.run({ at, line: 'promote --from dev --to prod --yes --share-secrets broker_v2' })
  expect(output).toContain('1 not promoted')
  const verified = await world.run({ at, line: 'verify -e prod' })
  expect([verified.status, verified.output]).toEqual([1, expect.stringMatching(/broker.*unfinished/)])
  await world.run(rename)
  expect(await served()).toBe(input)
})
