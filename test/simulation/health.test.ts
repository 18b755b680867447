/** Gives a hub one fault at a time, alone and next to a problem that makes a health command fail anyway. */
import { expect, it } from 'vitest'
import { ADMINISTRATOR_STEPS } from './administrator-steps.helper.ts'
import { VIEWS } from './health.helper.ts'
import { entriesOf } from './hub.helper.ts'
import { Oracle } from './invariants.helper.ts'
import { problemsIn, reports } from './problems.helper.ts'
import { startWorld } from './test-world.helper.ts'
import type { World } from './world.helper.ts'

const ALL_BROKEN = { verify: 'broken', status: 'broken', why: 'broken', monitor: 'broken' }

async function outcomesIn(world: World): Promise<Record<string, string>> {
  return Object.fromEntries(await (await Oracle.watch(world)).checkHealth(true))
}

async function must(world: World, line: string): Promise<void> {
  const { status, output } = await world.run({ at: world.alice, line: `${line} -e prod --yes` })
  expect(status, output).toBe(0)
}

async function openIncident(world: World): Promise<void> {
  await must(world, 'people add leaver --role edit --project trading')
  await must(world, 'people remove leaver')
}

async function harden(world: World): Promise<void> {
  const context = { world, oracle: await Oracle.watch(world), step: { serial: 1 } }
  const [action] = await ADMINISTRATOR_STEPS['cluster harden'].plan(context)
  const { status, output } = await world.run(action)
  expect(status, output).toBe(0)
}

async function destroySecretId(world: World, role: string): Promise<void> {
  await world.vaults.prod.request('POST', `auth/approle/role/plenum-hub-${role}/secret-id/destroy`, {
    secret_id: world.credential(role).secret_id,
  })
}

it.each(['alone', 'during an incident'])('makes each health command report a fault %s', async (when) => {
  const world = await startWorld()
  const { prod } = world.vaults
  if (when !== 'alone') await openIncident(world)
  const working = { verify: 'green', status: when === 'alone' ? 'green' : 'alerting', why: 'green', monitor: 'green' }
  const expectReported = async (repair: string): Promise<void> => {
    expect(await outcomesIn(world)).toEqual(ALL_BROKEN)
    await must(world, repair)
    expect(await outcomesIn(world)).toEqual(working)
  }
  const entries = entriesOf(world.alice.declaration)
  const {
    id,
    paths: [original, copy],
  } = entries.find(({ paths }) => paths.length > 1)
  expect(await outcomesIn(world)).toEqual(working)

  await prod.request('DELETE', `hub/data/${entries[0].path}`)
  await expectReported('up --overwrite')

  await prod.request('DELETE', `hub/data/${copy}`)
  await expectReported('up --overwrite')

  await destroySecretId(world, 'team-trading')
  await expectReported('up --overwrite')

  const data = { ...(await world.contents('prod')).get(original).live, password: 'canary-outdated' }
  await prod.request('POST', `hub/data/${copy}`, { data })
  await expectReported('up --overwrite')

  await must(world, `revoke ${id}`)
  expect(await outcomesIn(world)).toEqual(ALL_BROKEN)
})

it('does not count a monitor that cannot log in as reporting a fault', async () => {
  const world = await startWorld()
  await destroySecretId(world, 'monitor')
  await destroySecretId(world, 'team-trading')
  expect(await outcomesIn(world)).toEqual({ ...ALL_BROKEN, monitor: 'blind' })
})

it('makes each health command report a new role that has no credential yet', async () => {
  const world = await startWorld()
  world.alice.declaration = { ...world.alice.declaration, teams: 'moving' }
  await must(world, 'apply')
  expect(await outcomesIn(world)).toEqual(ALL_BROKEN)
})

it("excuses a monitor that may not see a new role from that role's faults only", async () => {
  const world = await startWorld()
  const { prod } = world.vaults
  const policy = 'sys/policies/acl/plenum-hub-monitor'
  const before = (await prod.request('GET', policy)).body.data.policy
  world.alice.declaration = { ...world.alice.declaration, teams: 'moving' }
  await must(world, 'apply')
  await prod.request('POST', policy, { policy: before })
  expect(await outcomesIn(world)).toEqual({ ...ALL_BROKEN, monitor: 'blind' })
  await destroySecretId(world, 'team-trading')
  expect(await outcomesIn(world)).toEqual(ALL_BROKEN)
})

it("finds no fault in a new role whose only credential is on Bob's machine", async () => {
  const world = await startWorld()
  for (const checkout of [world.alice, world.bob]) checkout.declaration = { ...checkout.declaration, teams: 'moving' }
  const { status, output } = await world.run({ at: world.bob, line: 'up -e prod --yes' })
  expect(status, output).toBe(0)
  expect(world.alice.read('.plenum/credentials/prod/airflow/secret_id')).toBe('')
  expect(await outcomesIn(world)).toMatchObject({ verify: 'green' })
})

it("finds no fault in a new role whose only credential is on the administrator's machine", async () => {
  const world = await startWorld()
  world.alice.declaration = { ...world.alice.declaration, teams: 'moving' }
  await must(world, 'apply')
  await harden(world)
  expect(world.alice.read('.plenum/credentials/prod/airflow/secret_id')).toBe('')
  expect(await outcomesIn(world)).toMatchObject({ verify: 'green' })
})

it("reports a killed move although the new role's only credential is on another machine", async () => {
  const world = await startWorld()
  world.alice.declaration = { ...world.alice.declaration, teams: 'moving' }
  const { cutAt } = await world.run(
    { at: world.alice, line: 'up -e prod --yes' },
    { cut: { write: 12, arrives: true } },
  )
  expect(cutAt).toMatch(/\/data\/airflow\/connections\/\w+$/)
  await harden(world)
  expect(await outcomesIn(world)).toEqual(ALL_BROKEN)
})

it('does not take another problem for the fault', async () => {
  const world = await startWorld()
  const [broker, prices] = entriesOf(world.alice.declaration)
  await openIncident(world)
  await world.vaults.prod.request('DELETE', `hub/data/${broker.path}`)
  await destroySecretId(world, 'team-analytics')
  for (const view of VIEWS.filter((one) => one !== 'why')) {
    const line = `${view} -e prod --json${view === 'monitor' ? ' --once' : ''}`
    const problems = problemsIn(view, (await world.run({ at: world.alice, line })).stdout)
    const reported = (['missing', 'credential', 'login'] as const).flatMap((kind) =>
      [broker, prices].flatMap((entry, index) => {
        const role = index === 0 ? 'team-trading' : 'team-analytics'
        return reports(problems, { kind, entry, role, text: '' }) ? `${kind} ${entry.id} ${role}` : []
      }),
    )
    expect(reported, view).toEqual(['missing broker team-trading', 'credential prices team-analytics'])
  }
})
