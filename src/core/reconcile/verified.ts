/** The result of `plenum verify`. Pure. */
import { type CheckResult, passes, THIS_MACHINE } from '../../hub/formats/check-result.ts'
import type { ReleaseReport } from '../kubernetes/release-findings.ts'
import type { VerifyReport } from '../verify/index.ts'
import type { RealReport } from './verify-interpreter.ts'

export interface Verified {
  /** Every result, including those of the reports below. */
  readonly checks: readonly CheckResult[]
  /** The reads from this machine. */
  readonly report: VerifyReport
  /** The results from Airflow's backend on this machine. Undefined unless the `python` option was set. */
  readonly real: RealReport | undefined
  /** The results of the cluster checks. Present only if the `kubectl` option was set. */
  readonly release?: ReleaseReport
}

/** Returns true if no check found a problem. Without `checks`, judges the reports alone. */
export function isVerified({ checks, report, real, release }: Omit<Verified, 'checks'> & Partial<Verified>): boolean {
  if (release?.ok === false) return false
  return checks === undefined ? report.ok && passes(checksOfInterpreter(real)) : passes(checks)
}

export function checksOfInterpreter(real: RealReport | undefined): CheckResult[] {
  if (real === undefined) return []
  const problem = { code: 'verify-backend', state: 'problem', evidence: THIS_MACHINE } as const
  return [
    ...real.findings.flatMap(({ kind, id, difference }) =>
      difference === undefined
        ? []
        : { ...problem, subject: `${kind}:${id}`, message: `the real VaultBackend: ${difference}`, hint: null },
    ),
    ...real.causes.map(({ message, hint }) => ({ ...problem, subject: null, message, hint })),
  ]
}

const STATES = { error: 'problem', warning: 'warning', unchecked: 'not-checked' } as const

export function checksOfRelease(release: ReleaseReport | undefined): CheckResult[] {
  if (release === undefined) return []
  return release.findings.map(({ severity, kind, name, message, hint }) => ({
    code: 'verify-release',
    state: STATES[severity],
    subject: `${kind}:${name}`,
    evidence: `release ${release.name}`,
    message,
    hint: hint ?? null,
  }))
}

/** True for a check that restates a finding of `report`, `real` or `release`. Its message does not name its subject. */
export function isFromReport({ code }: CheckResult): boolean {
  return code.startsWith('verify-') || code === 'value-malformed'
}
