/** The report of doctor as text: one numbered step for each thing to do, with its places. */
import { type DoctorFinding, LEVELS } from '../../doctor/index.ts'
import { explain } from '../../findings/index.ts'
import type { Examination } from '../../operations/doctor/examine.ts'
import { visible } from '../../sensitive/index.ts'
import { counted } from '../environments/words.ts'
import type { Screen } from '../screen.ts'

const SHOWN = { error: 8, warning: 8, note: 2 }

export function reportText(
  { airflow, findings, silenced, known }: Omit<Examination, 'silenced'> & Record<'silenced' | 'known', number>,
  all: boolean,
  paint: Screen['paint'],
): string {
  const steps = new Map<string, [DoctorFinding, ...DoctorFinding[]]>()
  for (const found of findings) {
    const key = `${found.severity} ${found.code}`
    if (steps.has(key)) steps.get(key)?.push(found)
    else steps.set(key, [found])
  }
  const colours = { error: paint.bad, warning: paint.warn, note: paint.dim }
  const blocks = [...steps.values()].map((step, index) => {
    const [{ code, severity }] = step
    const shown = all ? step : step.slice(0, SHOWN[severity])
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
  const counts = LEVELS.map((level) => counted(findings.filter(({ severity }) => severity === level).length, level))
  const sum = [
    findings.length === 0 ? paint.good('Nothing to report') : counts.join(', '),
    ...(known > 0 ? [`${known} in the baseline`] : []),
    ...(silenced > 0 ? [`${silenced} silenced`] : []),
  ]
  const head =
    airflow === undefined
      ? 'No file names the version of Airflow.'
      : `Airflow ${airflow}${airflow.startsWith('2.') ? ', which gets no further fixes' : ''}.`
  return [head, ...blocks, `${sum.join('; ')}.`].join('\n\n')
}
