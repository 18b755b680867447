/** Prints the result of `plenum up` for a user without the `operator` role. */
import { describeCheck } from '../../../core/reconcile/report-findings.ts'
import type { Endpoint } from '../../../core/runtime/endpoint.ts'
import { type OpenHub } from '../../../core/runtime/open-hub.ts'
import { applySummary, notDoneLines, problemLines } from '../../../terminal/apply-output.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { MemberReport } from '../up-member.ts'
import { block } from './up-output.ts'
import { commandLine } from '../../../base/findings/command-line.ts'

/** Returns the exit status. */
export function reportMember(hub: OpenHub, { kind, address }: Endpoint, report: MemberReport, screen: Screen): number {
  const { grants, applied, leftAlone, checks } = report
  const paint = screen.stderrPaint
  const failed = checks.filter(({ state }) => state === 'problem')
  const found = checks.flatMap((one) => (failed.includes(one) ? [] : describeCheck({ ...one, evidence: null })))
  const reads = grants.some(({ role }) => role === 'read' || role === 'edit')
  const lines = [
    ...block('vault', [address]),
    ...block('apply', applied.length === 0 ? ['skipped: requires the `edit` role'] : applied.map(applySummary)),
    ...(found.length === 0 ? [] : block('entries', found)),
    "\n  Left to the hub's operator: policies, roles, deletions, and issuing and checking credentials for Airflow and containers.",
    ...(reads
      ? [`  Start Airflow with your own login: \`${commandLine('run', hub.environment)} -- airflow standalone\``]
      : []),
  ]
  screen.say(lines.join('\n'))
  const problems = applied.flatMap(({ notDone }) => notDoneLines(notDone, paint))
  problems.push(...problemLines(leftAlone, paint.warn('!'), paint))
  for (const line of problems) screen.sayAlways(line)
  const ask = "ask the hub's operator, or someone with the `edit` role"
  for (const { message, hint } of failed) screen.fail(message, applied.length === 0 ? ask : (hint ?? undefined))
  if (!reads) screen.fail('your role cannot read values', "ask the hub's operator for the `read` or `edit` role")
  screen.document({ hub: hub.hub.name, environment: hub.environment, vault: { kind, address }, ...report })
  return reads && problems.length + failed.length === 0 && applied.every(({ left }) => left === 0) ? 0 : 1
}
