/** Runs one sequence of steps for each seed, and shrinks the sequences that fail. */
import { withAdministrator } from './administrator-steps.helper.ts'
import { describeFailure, Tally } from './report.helper.ts'
import { shrink } from './shrink.helper.ts'
import { KINDS, simulate } from './simulate.helper.ts'
import { drawSteps } from './step.helper.ts'
import type { RealServers } from './world.helper.ts'

/** With this many steps, a sequence covers about one simulated year. */
const STEPS_PER_SEED = 80

export interface Exploration {
  readonly tally: Tally
  readonly real?: RealServers | undefined
  /** Stops after this many of the seed's steps. */
  readonly limit?: number
  /** The longest time that shrinking may take. */
  readonly shrinkMs: number
}

/** Returns a report if the seed's sequence violates an invariant. */
export async function explore(
  seed: number,
  { tally, real, limit, shrinkMs }: Exploration,
): Promise<string | undefined> {
  const kinds = Object.entries(KINDS).filter(([, kind]) => real === undefined || kind.simulatedOnly === undefined)
  const drawn = (await drawSteps(Object.fromEntries(kinds), seed, STEPS_PER_SEED)).slice(0, limit)
  const failure = await simulate(real === undefined ? await withAdministrator(drawn, seed) : drawn, tally, real)
  if (failure === undefined) return undefined
  const deadline = performance.now() + shrinkMs
  const shortest = await shrink(
    failure,
    (steps) => simulate(steps, new Tally(), real),
    () => performance.now() < deadline,
  )
  const part = real === undefined ? 'simulation' : 'simulation-real'
  return describeFailure(shortest, `npm run soak -- ${part} --seed=${seed} --steps=1`)
}
