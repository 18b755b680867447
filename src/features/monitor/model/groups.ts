/** The monitor's checks that count the problems of several health checks. Pure. */
import type { CheckName } from '../../../core/health/checks.ts'
import { byProject, type Checked, type MetricName } from '../../../core/health/metrics.ts'
import type { Outcome } from '../../../core/health/outcome.ts'
import type { Hub } from '../../../hub/index.ts'
import { datedMessage } from './sections.ts'

interface Group {
  readonly name: 'verify' | 'airflow'
  readonly metric: MetricName
  readonly checks: readonly CheckName[]
}

export const GROUPS: readonly Group[] = [
  {
    name: 'verify',
    metric: 'plenum_verify_failures',
    checks: ['role-logins', 'role-files', 'role-secret-id', 'revocations', 'revoked-values', 'unfinished'],
  },
  { name: 'airflow', metric: 'plenum_airflow_problems', checks: ['airflow', 'airflow-address'] },
]

const HAS_OWN_ALERT: ReadonlySet<string | undefined> = new Set(['restore-unfinished', 'rotation-unfinished'])

export function countProblems(metric: MetricName, hub: Hub, outcomes: readonly Outcome[], now: number): Checked {
  const failures = outcomes
    .flatMap(({ findings }) => findings)
    .filter(({ state, code }) => state === 'problem' && !HAS_OWN_ALERT.has(code))
    .map((one) => ({
      project: one.project,
      note: [datedMessage(one, now), ...(one.hint?.split('\n') ?? [])].join('; '),
    }))
  return {
    samples: byProject(metric, hub, failures),
    gaps: outcomes.flatMap(({ gaps = [] }) => gaps),
  }
}
