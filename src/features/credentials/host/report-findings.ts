/** Decides which lookups a host repeats, and what Airflow's answers mean. Pure. */
import { groupBy } from '../../../base/collections/groups.ts'
import { abridged } from '../../../base/text/plural.ts'
import type { HostLookups } from '../../../core/hosts/login-file.ts'
import { type LookupResult, type ProbeAnswer, type ProbedId, subjectOf } from '../../../core/probe/answer.ts'
import { pluginFaults } from '../../../core/probe/advice.ts'
import { explainFailure } from '../../../core/probe/causes.ts'
import { EFFECTS } from '../../../core/probe/verdict.ts'
import type { HostReport, ReportedFinding } from '../../../core/records/host-report.ts'
import type { Obstacle } from '../../../core/workloads/workload.ts'
import { faultOf, LOGIN_TEST } from './check.ts'
import { plenum } from '../../../base/findings/command-line.ts'
import { restartHint } from '../../../core/probe/hints.ts'

export interface NamedAnswer {
  readonly name: string
  readonly answer: ProbeAnswer
}

interface Expected extends Pick<HostLookups, 'folders'> {
  readonly url: string
  /** Whether the secret ID with which Airflow started no longer works. */
  readonly hasLostLogin: boolean
  readonly restart?: string | undefined
}

const NEXT_REPORT = 'If you just have, the host reports again within a minute'

/** Every lookup is written to the audit log, so a large hub is covered over several runs. */
const LOOKUPS_PER_RUN = 50

/** A lookup that failed is repeated until it succeeds. */
export function nextLookups(
  stored: readonly ProbedId[],
  last: Pick<HostReport, 'cursor' | 'findings'> | undefined,
): { readonly chosen: ProbedId[]; readonly cursor: string } {
  const { cursor = '', findings = [] } = last ?? {}
  const ids = new Map(stored.map((one) => [subjectOf(one), one]))
  const all = [...ids.keys()].sort()
  const next = [...all.filter((one) => one > cursor), ...all.filter((one) => one <= cursor)].slice(0, LOOKUPS_PER_RUN)
  const failed = findings.flatMap(({ subjects = [] }) => subjects).slice(0, LOOKUPS_PER_RUN)
  return { chosen: [...new Set([...failed, ...next])].flatMap((one) => ids.get(one) ?? []), cursor: next.at(-1) ?? '' }
}

export function reloadsLogin({ answer }: NamedAnswer): boolean {
  return answer.kind === 'answered' && answer.backend.isGuarded !== undefined
}

export function reportedFindings(
  answers: readonly NamedAnswer[],
  obstacles: readonly Obstacle[],
  expected: Expected,
): ReportedFinding[] {
  const all = answers.flatMap((one) => findingsOf(one, expected).map((finding) => ({ ...finding, name: one.name })))
  const merged = [...groupBy(all, ({ message }) => message).values()].flatMap((same) =>
    same.slice(0, 1).map(({ state, message, hint, subjects }) => ({
      state,
      message: `${abridged([...new Set(same.map(({ name }) => name))], 2)}: ${message}`,
      hint,
      subjects: subjects && [...new Set(same.flatMap((one) => one.subjects ?? []))],
    })),
  )
  return [...merged, ...obstacles.map(({ message, hint }) => ({ state: 'not-checked' as const, message, hint }))]
}

function findingsOf(named: NamedAnswer, { url, folders, hasLostLogin, restart }: Expected): ReportedFinding[] {
  const { answer } = named
  const fault = faultOf(answer)
  if (fault !== undefined || answer.kind !== 'answered') return [fault ?? []].flat()
  const results = [...answer.results].filter(([subject]) => subject !== subjectOf(LOGIN_TEST))
  const isOwn =
    folders.some(({ folder }) => folder === answer.folder) &&
    results.every(([, { read }]) => read === undefined || read.address === url.replace(/\/+$/, ''))
  if (!isOwn)
    return [
      { state: 'problem', message: "Airflow reads another environment's entries", hint: 'restart or recreate it' },
    ]
  if (hasLostLogin && !reloadsLogin(named))
    return [{ state: 'problem', message: 'the running Airflow has a revoked secret ID', hint: 'restart Airflow' }]
  return [
    ...results.flatMap(([subject, result]) =>
      ofLookup(subject, result, restart).map((one) => ({ ...one, subjects: [subject] })),
    ),
    ...pluginFaults(answer).map((one) => ({ state: 'problem' as const, ...one })),
  ]
}

function ofLookup(
  subject: string,
  { source, delivery, failure, asksApiServer }: LookupResult,
  restart: string | undefined,
): ReportedFinding[] {
  if (delivery === 'skipped' || (asksApiServer && subject.startsWith('option:'))) return []
  if (source === 'vault')
    return delivery === 'old'
      ? [
          {
            state: 'problem',
            message: 'Airflow runs with an old value, or none',
            hint: `${restartHint(restart)}. ${NEXT_REPORT}`,
          },
        ]
      : []
  const cause = failure && explainFailure(failure)
  const message = [EFFECTS[source], cause?.message ?? []].flat().join(': ')
  return [{ state: 'problem', message, hint: cause?.hint ?? `run ${plenum('verify')} to see why` }]
}
