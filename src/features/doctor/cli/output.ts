/** Formats doctor's report as text: one numbered step per kind of problem, with the locations where it occurs. */
import { type DoctorFinding, groupFindings, type Level, LEVELS } from '../model/index.ts'
import { SERVICE_TITLES } from '../../../airflow/index.ts'
import { explain } from '../../../base/findings/index.ts'
import type { Examination } from '../examine.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { plural } from '../../../base/text/plural.ts'
import type { Screen } from '../../../terminal/screen.ts'

const MAX_LINES = 8
/**
 * Findings at the `note` level are normally listed only with `--all`. Notes with these codes are always listed, because
 * they explain why a project does not work yet.
 */
const ALWAYS_LISTED = new Set(['service-cannot-start', 'airflow-does-not-read-vault'])

export function reportText(
  { airflow, managed, findings, silenced, known }: Omit<Examination, 'silenced'> & Record<'silenced' | 'known', number>,
  { all = false, failOn }: { readonly all?: boolean; readonly failOn: Level },
  paint: Screen['paint'],
): string {
  const grouped = all ? findings : groupFindings(findings)
  const listed = grouped.filter(
    ({ code, severity }) => all || severity !== 'note' || failOn === 'note' || ALWAYS_LISTED.has(code),
  )
  const steps = new Map<string, [DoctorFinding, ...DoctorFinding[]]>()
  for (const found of listed) {
    const key = `${found.severity} ${found.code}`
    if (steps.has(key)) steps.get(key)?.push(found)
    else steps.set(key, [found])
  }
  const colours = { error: paint.bad, warning: paint.warn, note: paint.dim }
  const blocks = [...steps.values()].map((step, index) => {
    const [{ code, severity }] = step
    const shown = all ? step : step.slice(0, MAX_LINES)
    const effect = explain(code)?.happened
    return [
      `${index + 1}. ${colours[severity](severity)} ${paint.bold(code)}`,
      ...(effect === undefined ? [] : [effect]),
      ...shown.map(({ where, message }) => `  ${paint.dim(visible(where))}  ${visible(message)}`),
      ...(shown.length < step.length ? [`  and ${step.length - shown.length} more (use --all to show them)`] : []),
      ...new Set(
        shown.flatMap(({ hint }) =>
          hint === undefined ? [] : `${paint.good('fix:')} ${visible(hint.replaceAll('\n', '; '))}`,
        ),
      ),
    ].join('\n   ')
  })
  const counts = LEVELS.map((level) => plural(grouped.filter(({ severity }) => severity === level).length, level))
  const sum = [
    findings.length === 0 ? paint.good('No problems found') : counts.join(', '),
    ...(listed.length < findings.length ? ['use --all to list every location and note'] : []),
    ...(known > 0 ? [`${known} in the baseline`] : []),
    ...(silenced > 0 ? [`${silenced} suppressed by comments`] : []),
  ]
  const head =
    airflow === undefined
      ? 'Could not detect the Airflow version from the project files.'
      : `Airflow ${airflow}${airflow.startsWith('2.') ? ', which no longer receives fixes' : ''}.`
  const where =
    managed === undefined ? '' : ` The project runs on ${managed.map((one) => SERVICE_TITLES[one]).join(' and ')}.`
  return [head + where, ...blocks, `${sum.join('; ')}.`].join('\n\n')
}
