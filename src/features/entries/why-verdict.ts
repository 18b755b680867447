/** Combines this machine's trace of a lookup with the health checks and Airflow's own answers. Pure. */
import { type CheckResult, VERDICT } from '../../hub/formats/check-result.ts'
import { type Source, subjectOf } from '../../core/probe/answer.ts'
import type { WorkloadAnswer } from '../../core/probe/combine.ts'
import { describeCheck } from '../../core/reconcile/report-findings.ts'
import { FOUND, type LookupRequest, type LookupStep, type Trace, type Verdict } from './why-trace.ts'

/** Where one of Airflow's workloads got an id from. */
export interface WorkloadSource {
  readonly workload: string
  readonly kind: LookupRequest['kind']
  /** `unknown` if the API server or the database could not be asked. */
  readonly source: Source | 'unknown'
  /** The API server, if it answered for the workload. */
  readonly via: string | null
}

/** Of several kinds, reports the first that has a value. */
export function sourcesOf(
  answers: readonly WorkloadAnswer[],
  kinds: readonly LookupRequest['kind'][],
  id: string,
): WorkloadSource[] {
  return answers.flatMap(({ workload, results, databaseError }) => {
    const all = kinds.flatMap((kind): WorkloadSource[] => {
      const result = results.get(subjectOf({ kind, id }))
      if (result === undefined) return []
      const isUnknown = result.asksApiServer || (result.source === 'none' && databaseError !== undefined)
      return [{ workload, kind, source: isUnknown ? 'unknown' : result.source, via: result.via ?? null }]
    })
    return all.find(hasValue) ?? all.slice(0, 1)
  })
}

export function hasValue({ source }: WorkloadSource): boolean {
  return source !== 'none' && source !== 'unknown'
}

const SOURCES = {
  vault: 'Vault',
  environment: 'an environment variable',
  database: "Airflow's database",
  other: 'another secrets backend',
} as const

export function stepOf(
  { workload: step, kind, source, via }: WorkloadSource,
  checks: readonly CheckResult[],
): LookupStep {
  if (source === 'unknown')
    return { step, status: 'unchecked', text: 'gets nothing from Vault; its API server or database could not be asked' }
  if (source === 'none')
    return { step, status: 'failed', text: 'gets nothing from Vault, its environment or its database' }
  const text = `gets the ${kind === 'env' ? 'value' : kind} from ${SOURCES[source]}${via === null ? '' : `, through ${via}`}`
  if (source !== 'vault') return { step, status: 'failed', text }
  const states = new Set(checks.filter(({ workloads }) => workloads?.includes(step)).map(({ state }) => state))
  if (states.has('problem')) return { step, status: 'failed', text: `${text}, but see the reason above` }
  if (states.has('not-checked')) return { step, status: 'unchecked', text: `a new process ${text}` }
  return { step, status: 'ok', text }
}

/** This machine's part of the verdict. Its login and its permissions do not matter once Airflow has read the entry. */
export function verdictHere({ verdict, refusal }: Trace, isConfirmed: boolean): Verdict {
  if (!isConfirmed) return refusal ?? verdict
  return verdict.outcome === 'unknown' ? FOUND : verdict
}

export function verdictOf(here: Verdict, checks: readonly CheckResult[]): Verdict {
  const problems = checks.filter(({ state }) => state === 'problem')
  const problem = problems.find(({ code }) => code === VERDICT) ?? problems[0]
  if (problem?.cause === 'no-policy') return { outcome: 'found', reason: describeCheck(problem), hint: problem.hint }
  if (problem === undefined || here.outcome === 'not-found') return here
  return {
    outcome: problem.code === VERDICT ? 'not-found' : here.outcome,
    reason: describeCheck(problem),
    hint: problem.hint,
  }
}
