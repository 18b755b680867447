/** The simulation's short run, with prod on HashiCorp Vault and PostgreSQL as the provider. See docs/contributing/reliability.md. */
import { expect, it } from 'vitest'
import { explore } from '../simulation/explore.helper.ts'
import { startRealServers } from '../simulation/real-servers.helper.ts'
import { describeFailure, Tally } from '../simulation/report.helper.ts'
import { simulate } from '../simulation/simulate.helper.ts'
import { SLIPS } from '../simulation/slips.helper.ts'
import { fixedSteps } from '../simulation/step.helper.ts'

const SEED = 21
/** The steps that depend most on the server, in an order in which each has something to do. */
const KINDS = ['rotate', 'backup', 'set', 'backup restore --entry', 'backup restore']

it('maintains the invariants on a real Vault', { timeout: 900_000 }, async () => {
  const tally = new Tally()
  const real = await startRealServers()
  const steps = fixedSteps([...KINDS.map((kind) => [kind, 0] as const), ...SLIPS])
  const failure = await simulate(steps, tally, real)
  if (failure !== undefined) expect.fail(describeFailure(failure, 'run this test'))
  const report = await explore(SEED, { tally, real, limit: 40, shrinkMs: 120_000 })
  if (report !== undefined) expect.fail(report)
  expect(KINDS.filter((kind) => tally.of(kind).worked === 0)).toEqual([])
  expect([...tally.kinds.values()].filter(({ cut }) => cut > 0).length).toBeGreaterThan(4)
  for (const [view, { green, broken }] of Object.entries(tally.health))
    expect(Math.min(green, broken), view).toBeGreaterThan(0)
})
