/** The short simulation run. docs/contributing/reliability.md describes the simulation and how to run it for longer. */
import { expect, it } from 'vitest'
import { explore } from './explore.helper.ts'
import { Violation } from './invariants.helper.ts'
import { describeFailure, Tally } from './report.helper.ts'
import { shrink } from './shrink.helper.ts'
import { type Failure, KINDS, simulate } from './simulate.helper.ts'
import { SLIPS } from './slips.helper.ts'
import { drawSteps, fixedSteps, type Step } from './step.helper.ts'

/**
 * Together with a short sequence of user management steps, these seeds cover every kind of step. Changing the steps may
 * require different seeds.
 */
const SEEDS = [10, 12, 20]

async function passing(steps: Parameters<typeof fixedSteps>[0]): Promise<Tally> {
  const tally = new Tally()
  const failure = await simulate(fixedSteps(steps), tally)
  if (failure !== undefined) expect.fail(describeFailure(failure, 'run this test'))
  return tally
}

it('maintains the invariants through a simulated year in a hub', { timeout: 900_000 }, async () => {
  const tally = new Tally()
  const ofPeople = Object.entries(KINDS).filter(([name]) => /people|person|^(?:share|pipeline)$/.test(name))
  const failure = await simulate(await drawSteps(Object.fromEntries(ofPeople), 1, 12), tally)
  if (failure !== undefined) expect.fail(describeFailure(failure, 'run this test'))
  for (const seed of SEEDS) {
    const report = await explore(seed, { tally, shrinkMs: 120_000 })
    if (report !== undefined) expect.fail(report)
  }
  expect(Object.keys(KINDS).filter((kind) => tally.of(kind).worked === 0)).toEqual([])
  expect([...tally.kinds.values()].filter(({ cut }) => cut > 0).length).toBeGreaterThan(15)
  for (const [view, { green, broken, inIncident, blind }] of Object.entries(tally.health)) {
    expect(broken, view).toBeGreaterThan(10)
    expect(inIncident, view).toBeGreaterThan(0)
    expect(blind, view).toBeLessThan(broken / 4)
    // `status` also fails for drift, which the operators' .env files cause most of the time.
    expect(green, view).toBeGreaterThan(view === 'status' ? 0 : 10)
  }
})

it('keeps prod intact through slips with environments, branches and simultaneous commands', async () => {
  expect((await passing(SLIPS)).steps).toBe(SLIPS.length)
})

it('keeps a revoked administrator locked out through harden, applies and restores', { timeout: 900_000 }, async () => {
  const checks = ['cluster harden', 'apply', 'backup restore', 'cluster harden']
  // The variants make `revoke administrator` use `revoke` the first time and `people remove` the second time.
  const kinds = ['cluster harden', 'backup', 'revoke administrator', ...checks, 'revoke administrator', ...checks]
  const tally = await passing(kinds.map((kind, index) => [kind, Number(index === 7)]))
  for (const [kind, { ran, succeeded }] of tally.kinds) expect(succeeded, kind).toBe(ran)
  expect(tally.of('revoke administrator').worked).toBe(2)
})

it('ends an incident although every lookup works', async () => {
  const backups = Array.from({ length: 9 }, () => ['backup', 0] as const)
  const tally = await passing([['people add', 0], ['people remove', 0], ...backups])
  expect(tally.health['status']).toMatchObject({ broken: 0, alerting: 1, green: 1 })
})

it("renews the monitor's login at once, so that it reports the other secret IDs that a revocation ended", async () => {
  const tally = await passing([
    ['cluster harden', 0],
    ['revoke administrator', 0],
  ])
  expect(tally.health['monitor']).toMatchObject({ blind: 1, broken: 1, inIncident: 1 })
})

it('shrinks a failure to the steps that cause it', async () => {
  const attempt = async (steps: readonly Step[]): Promise<Failure | undefined> => {
    const has = (serial: number): boolean => steps.some((step) => step.serial === serial)
    if (!has(7) || !has(60)) return undefined
    return { violation: new Violation(has(31) ? 'back' : 'lost', ''), steps, log: [], output: '' }
  }
  const first = await attempt(await drawSteps(KINDS, 1, 60))
  const { steps } = await shrink(first, attempt, () => true)
  expect(steps.map(({ serial, cut }) => [serial, cut])).toEqual([7, 31, 60].map((serial) => [serial, undefined]))
})
