/** The report of doctor as text: one numbered step for each thing to do, with its places. */
import { type DoctorFinding, groupFindings, type Level, LEVELS } from '../model/index.ts'
import { SERVICE_TITLES } from '../../../airflow/index.ts'
import { explain } from '../../../base/findings/index.ts'
import type { Examination } from '../examine.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { plural } from '../../../base/text/plural.ts'
import type { Screen } from '../../../terminal/screen.ts'

const MAX_LINES = 8
/** These say why nothing works yet, so they are listed at every level. */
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
      ...shown.map(({ where, text }) => `  ${paint.dim(visible(where))}  ${visible(text)}`),
      ...(shown.length < step.length ? [`  and ${step.length - shown.length} more: --all shows them`] : []),
      ...new Set(
        shown.flatMap(({ hint }) =>
          hint === undefined ? [] : `${paint.good('to do:')} ${visible(hint.replaceAll('\n', '; '))}`,
        ),
      ),
    ].join('\n   ')
  })
  const counts = LEVELS.map((level) => plural(grouped.filter(({ severity }) => severity === level).length, level))
  const sum = [
    findings.length === 0 ? paint.good('Nothing to report') : counts.join(', '),
    ...(listed.length < findings.length ? ['--all lists each place and the notes'] : []),
    ...(known > 0 ? [`${known} in the baseline`] : []),
    ...(silenced > 0 ? [`${silenced} silenced`] : []),
  ]
  const head =
    airflow === undefined
      ? 'No file names the version of Airflow.'
      : `Airflow ${airflow}${airflow.startsWith('2.') ? ', which gets no further fixes' : ''}.`
  const where = managed === undefined ? '' : ` It runs on ${managed.map((one) => SERVICE_TITLES[one]).join(' and ')}.`
  return [head + where, ...blocks, `${sum.join('; ')}.`].join('\n\n')
}
