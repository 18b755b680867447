/**
 * Converts the problems in a plan, a verification or an error to `Finding`s. Import uses the same format, so a
 * program can display all problems in the same way. A finding about an entry points to the entry's declaration.
 */
import type { Finding, FindingCode } from '../../base/findings/index.ts'
import type { Hub } from '../../hub/index.ts'
import { blockedRow, driftRow, missingRow, type Plan, shadowRow } from '../plan/index.ts'
import { type CheckResult, lookupsPass } from '../../hub/formats/check-result.ts'
import { describeFailure, type Problem } from '../../base/findings/failure.ts'
import { shown } from '../runtime/open-hub.ts'
import { isFromReport, type Verified } from './verified.ts'

export function findingsOfPlan(hub: Hub, plan: Plan): Finding[] {
  const { drifted, blocked, missing, shadowing } = plan
  return located(hub, [
    ...drifted.map((one): ReportedFinding => ({ ...driftRow(one, one.changedAt, true), code: 'plan-drifted' })),
    ...blocked.map((one): ReportedFinding => ({ ...blockedRow(one), code: 'plan-blocked' })),
    ...missing.map((one): ReportedFinding => ({ ...missingRow(one, plan), code: 'plan-missing' })),
    ...shadowing.map((one): ReportedFinding => ({ ...shadowRow(one), code: 'plan-shadowed', isWarning: true })),
  ])
}

/** With `strict`, a check that could not run is an error. Otherwise it is a warning, if it concerns lookups or logins. */
export function findingsOfVerification(
  hub: Hub,
  { checks }: Verified,
  { strict }: { readonly strict?: boolean | undefined } = {},
): Finding[] {
  const reported = checks
    .filter(({ state, omitted }) => state !== 'ok' && !omitted)
    .filter(
      (one) => strict === true || one.state !== 'not-checked' || isFromReport(one) || one.code.startsWith('airflow-'),
    )
  return located(
    hub,
    reported.map((one): ReportedFinding => {
      const [, kind = 'hub', id = hub.name] = /^([a-z -]+):(?!\/)(.+)$/is.exec(one.subject ?? '') ?? []
      const text = isFromReport(one) ? one.message : describeCheck(one)
      return {
        code: one.code as FindingCode,
        kind,
        id,
        text,
        hint: one.hint ?? undefined,
        isWarning: lookupsPass([one], strict),
      }
    }),
  )
}

/** Returns a check's message, with where it was observed. */
export function describeCheck({ state, evidence, message }: CheckResult): string {
  const text = state === 'not-checked' && !message.includes('not checked') ? `not checked: ${message}` : message
  return evidence === null || text.includes(evidence) ? text : `${evidence}: ${text}`
}

/** Converts any error thrown by an operation to findings. Each problem in plenum.yaml becomes a separate finding. */
export function findingsOfError(error: unknown): Finding[] {
  return describeFailure(error).problems.map((problem) => findingOfProblem(problem, 'error'))
}

export function findingOfProblem({ code, message, hint, at }: Problem, severity: Finding['severity']): Finding {
  const where = whereOf(at)
  const text = message.startsWith(`${where}: `) ? message.slice(where.length + 2) : message
  return { code: code as FindingCode, severity, where, at, id: undefined, text, hint }
}

interface ReportedFinding {
  readonly code: FindingCode
  readonly kind: string
  readonly id: string
  readonly text: string
  readonly hint?: string | undefined
  readonly isWarning?: boolean
}

/**
 * Adds a file position to each finding. A finding with no declaration of its own, such as one about a role, points to
 * line 1 of plenum.yaml.
 */
function located({ entries, file }: Hub, found: readonly ReportedFinding[]): Finding[] {
  const places = new Map(entries.map(({ kind, id, at }) => [`${kind} ${id}`, at]))
  return found.map(({ code, kind, id, text, hint, isWarning = false }) => {
    const at = places.get(`${kind} ${id}`) ?? { file, line: 1, column: 1 }
    const severity = isWarning ? 'warning' : 'error'
    return { code, severity, where: whereOf(at), at, id, text: `${kind} ${id}: ${text}`, hint: hint || undefined }
  })
}

function whereOf(at: Finding['at']): string {
  return at === undefined ? '' : `${shown(at.file)}:${at.line}:${at.column}`
}
