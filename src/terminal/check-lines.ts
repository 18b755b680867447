/** Formats the health checks for `verify` and `why`. Of those that passed, only what containers and Airflow answered is shown. Pure. */
import { groupBy } from '../base/collections/groups.ts'
import { visible } from '../base/sensitive/index.ts'
import type { Paint } from '../core/plan/index.ts'
import { describeCheck } from '../core/reconcile/report-findings.ts'
import { type CheckResult, VERDICT } from '../hub/formats/check-result.ts'

export function checkLines(checks: readonly CheckResult[], paint: Paint): string[] {
  const marks = {
    ok: '',
    warning: `${paint.warn('!')} `,
    problem: `${paint.bad('x')} `,
    'not-checked': `${paint.warn('?')} `,
  }
  const shown = checks.filter(
    ({ code, state, omitted }) =>
      !omitted && (state !== 'ok' || [VERDICT, 'airflow-pages', 'container-state'].includes(code)),
  )
  // A token that lacks one permission lacks it for every role.
  const groups = groupBy(shown, (one) =>
    one.state === 'not-checked' && one.code.startsWith('role-') ? `${one.code} ${one.hint}` : one,
  )
  return [...groups.values()].flatMap(([first, ...same], index, all) => [
    `${marks[first.state]}${visible(describeCheck(first))}${same.length > 0 ? ` (and ${same.length} more)` : ''}`,
    ...(first.hint === null || first.hint === all[index + 1]?.[0].hint ? [] : first.hint.split('\n')).map(
      (line) => `  ${paint.dim(visible(line))}`,
    ),
  ])
}
