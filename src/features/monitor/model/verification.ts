/** Turns the outcomes of health checks into the monitor's `verify` check. Pure. */
import type { CheckName } from '../../../core/health/checks.ts'
import { byProject, type Checked } from '../../../core/health/metrics.ts'
import type { Outcome } from '../../../core/health/outcome.ts'
import type { Hub } from '../../../hub/index.ts'
import { datedMessage } from './sections.ts'

/** These share one metric, so that alert rules from earlier releases fire for all of them. */
export const VERIFICATION: readonly CheckName[] = [
  'role-logins',
  'role-files',
  'role-secret-id',
  'revocations',
  'revoked-values',
  'unfinished',
  'airflow',
  'airflow-address',
]

const HAS_OWN_ALERT: ReadonlySet<string | undefined> = new Set(['restore-unfinished', 'rotation-unfinished'])

export function verificationOf(hub: Hub, outcomes: readonly Outcome[], now: number): Checked {
  const failures = outcomes
    .flatMap(({ findings }) => findings)
    .filter(({ state, code }) => state === 'problem' && !HAS_OWN_ALERT.has(code))
    .map((one) => ({
      project: one.project,
      note: [datedMessage(one, now), ...(one.hint?.split('\n') ?? [])].join('; '),
    }))
  return {
    samples: byProject('plenum_verify_failures', hub, failures),
    gaps: outcomes.flatMap(({ gaps = [] }) => gaps),
  }
}
