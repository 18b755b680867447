/** Runs `rename` in dev, and applies the edited plenum.yaml to prod. */
import { expect, it } from 'vitest'
import { CANARY } from './hub.helper.ts'
import { startWorld } from './test-world.helper.ts'

async function start() {
  const world = await startWorld()
  const run = (line: string, input = '') => world.run({ at: world.bob, line: `${line} --yes`, input })
  const must = async (line: string, input = '') => {
    const { status, output } = await run(line, input)
    expect(status, `${line}\n${output}`).toBe(0)
  }
  const stored = async (id: string, team = 'trading') =>
    (await world.contents('prod')).get(`airflow/connections/${team}/${id}`)
  return { world, run, must, stored }
}

it('finishes the move after an apply was killed at any write', { timeout: 240_000 }, async () => {
  const { world, must, stored } = await start()
  const { bob: at } = world
  for (let write = 1; ; write += 1) {
    const [old, renamed, password] = [`old${write}`, `new${write}`, `${CANARY}${write}`]
    const { declaration } = at
    const fields = { conn_type: 'http', password: { generate: {} }, share_with: ['analytics'] }
    Object.assign(declaration.projects['trading']?.connections ?? {}, { [old]: fields })
    at.declaration = declaration
    for (const environment of ['dev', 'prod']) await must(`apply -e ${environment}`)
    await must(`set ${old} password -e prod`, password)
    await must(`rename ${old} ${renamed} -e dev`)

    const { cutAt } = await world.run({ at, line: 'apply -e prod --yes' }, { cut: { write, arrives: true } })
    const wasDone = (await stored(old))?.live === undefined
    await must('apply -e prod')
    const all = [
      await stored(old),
      await stored(old, 'analytics'),
      await stored(renamed),
      await stored(renamed, 'analytics'),
    ]
    expect(
      all.map((one) => one?.live?.['password']),
      cutAt,
    ).toEqual([undefined, undefined, password, password])
    expect(all[2]?.versions, cutAt).toHaveLength(2)
    if (wasDone) return expect(write).toBeGreaterThan(6)
  }
})

it('follows two renames, and a rename back', async () => {
  const { must, stored } = await start()
  const before = (await stored('prices'))?.live
  for (const line of ['rename prices quotes', 'rename quotes rates']) await must(`${line} -e dev`)
  await must('apply -e prod')
  expect([(await stored('prices'))?.live, (await stored('rates'))?.live]).toEqual([undefined, before])
  await must('rename rates prices -e dev')
  await must('apply -e prod')
  expect([(await stored('prices'))?.live, (await stored('rates'))?.live]).toEqual([before, undefined])
})

it('gives the new ID no value while the old one is revoked, and none by `promote`', async () => {
  const { run, must, stored } = await start()
  await must('rename prices quotes -e dev')
  await run('promote --from dev --to prod quotes')
  await run('revoke connection:prices -e prod')
  const { status, output } = await run('apply -e prod')
  expect([status, await stored('quotes'), (await stored('prices'))?.live]).toEqual([1, undefined, expect.any(Object)])
  expect(output).toContain('not renamed from prices')
})
