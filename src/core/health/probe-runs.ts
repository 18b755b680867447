/**
 * Decides what a series of probes says about Airflow. Pure.
 *
 * Invariant: a failure stays until a later probe has asked the same question, and only a probe of the whole hub passes.
 */
import * as z from 'zod'
import { type CheckResult, VERDICT } from '../../hub/formats/check-result.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface ProbeRun {
  /** When the probe started, in Unix ms. */
  readonly at: number
  /** `project:NAME`, an entry as `kind:id`, or null for the whole hub. */
  readonly scope: string | null
  /** The workloads that answered. */
  readonly answered: readonly string[]
  /** Whether every workload answered. */
  readonly isComplete: boolean
  /** False if this probe, or a later one, failed or could not ask. */
  readonly passed: boolean
  /** The results that are not ok. */
  readonly results: readonly CheckResult[]
  readonly basis: ProbeBasis
}

/** Digests of what the result depends on. */
export interface ProbeBasis {
  readonly declarations: string
  /** Airflow's credential files. Never leaves this machine. */
  readonly files?: string | undefined
  /** The accessors of Airflow's secret IDs, if the token may list them. */
  readonly accessors?: readonly string[] | undefined
}

const textOrNull = z.string().nullable()

const RESULT = z.object({
  code: z.string(),
  state: z.enum(['warning', 'problem', 'not-checked']),
  subject: textOrNull,
  evidence: textOrNull,
  workloads: z.array(z.string()).optional(),
  // A later version may add causes.
  cause: z.literal('no-entry').optional().catch(undefined),
  message: z.string(),
  hint: textOrNull,
})

export const PROBE_RUNS: z.ZodType<ProbeRun[]> = z.array(
  z.object({
    at: z.number().min(0).max(8e15),
    scope: textOrNull,
    answered: z.array(z.string()),
    isComplete: z.boolean(),
    passed: z.boolean(),
    results: z.array(RESULT),
    basis: z.object({
      declarations: z.string(),
      files: z.string().optional(),
      accessors: z.array(z.string()).optional(),
    }),
  }),
)

const MAX_RESULTS = 20
const MAX_CLOCK_SKEW_MS = 300_000

const workloadsOf = ({ workloads = [] }: CheckResult): readonly string[] => workloads

export const isProblem = ({ state }: CheckResult): boolean => state === 'problem'

export const isObstacle = ({ code, state }: CheckResult): boolean => code === VERDICT && state === 'not-checked'

export function probeRunOf(checks: readonly CheckResult[], run: Pick<ProbeRun, 'at' | 'scope' | 'basis'>): ProbeRun {
  const verdicts = checks.filter(({ code }) => code === VERDICT)
  const obstacles = checks.filter(isObstacle)
  const unsure = new Set(obstacles.flatMap(workloadsOf))
  const answered = [...new Set(verdicts.flatMap(workloadsOf))].filter((name) => !unsure.has(name))
  const isComplete = answered.length > 0 && obstacles.length === 0
  const results = (['problem', 'not-checked', 'warning'] as const).flatMap((state) => {
    const all = checks.filter((one) => one.state === state)
    const message = `${all.length - MAX_RESULTS} more results`
    const rest = { code: VERDICT, state, subject: null, evidence: null, message, hint: `run ${plenum('verify')}` }
    return all.length > MAX_RESULTS ? [...all.slice(0, MAX_RESULTS), rest] : all
  })
  return { ...run, answered, isComplete, passed: isComplete && !checks.some(isProblem), results }
}

/**
 * Orders runs from any number of machines, oldest first, and drops what later runs have replaced. Of two copies of a
 * run, the first counts. `scopeOf` returns the project of an entry, as `project:NAME`.
 */
export function settle(
  runs: readonly ProbeRun[],
  scopeOf: (entry: string) => string | undefined,
  now: number,
): ProbeRun[] {
  // A run from a clock that is far ahead must not outrank every real one.
  const timeOf = ({ at }: ProbeRun): number => (at > now + MAX_CLOCK_SKEW_MS ? 0 : at)
  const copiesOf = (run: ProbeRun) => runs.filter(({ at, scope }) => at === run.at && scope === run.scope)
  const includes = ({ scope }: ProbeRun, part: string | null): boolean =>
    scope === null || (part !== null && (scope === part || scope === scopeOf(part)))
  const sorted = runs.filter((run) => copiesOf(run)[0] === run).sort((a, b) => timeOf(a) - timeOf(b))
  return sorted.flatMap((run, index) => {
    const later = sorted.slice(index + 1)
    const isCovered = (failure: CheckResult): boolean =>
      later.some((one) => (includes(one, run.scope) || includes(one, failure.subject)) && asksAgain(one, run, failure))
    const results = run.results.filter((one) => !isProblem(one) || !isCovered(one))
    const isReplaced = later.some(
      (one) =>
        includes(one, run.scope) && (one.isComplete || (!run.isComplete && one.answered.length >= run.answered.length)),
    )
    if (isReplaced && !results.some(isProblem)) return []
    return { ...run, results, passed: timeOf(run) > 0 && [...copiesOf(run), ...later].every(({ passed }) => passed) }
  })
}

/** Whether `later` reached the workloads in which `run` found the failure. */
function asksAgain(later: ProbeRun, run: ProbeRun, failure: CheckResult): boolean {
  const failed = workloadsOf(failure)
  if (failed.length > 0 && failed.every((name) => later.answered.includes(name))) return true
  const has = ({ results }: ProbeRun, { message }: CheckResult) => results.some((one) => one.message === message)
  // Pods change their names, so it is enough that nothing new was out of reach. A narrower run skips some teams.
  const isAsWide = later.scope === null || later.scope === run.scope
  const reachesAsMuch = later.answered.length > 0 && later.results.filter(isObstacle).every((one) => has(run, one))
  return isAsWide && (reachesAsMuch || has(later, failure))
}
