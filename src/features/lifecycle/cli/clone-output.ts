/** Adds what `plenum up` did for a clone to its report. Pure. */
import { visible } from '../../../base/sensitive/index.ts'
import { table } from '../../../base/text/table.ts'
import type { UpReport } from '../../../core/reconcile/up-report.ts'
import type { FilledClone } from '../../adopt/index.ts'
import { storedEnvName } from '../../../hub/env-var-entry.ts'

function nameOf(address: string): string {
  const [kind = '', id = ''] = address.split(':')
  const variable = storedEnvName({ kind, id })
  return visible(variable === undefined ? address : `env:${variable}`)
}

export function filledLines({ filled }: FilledClone): string[] {
  return table(filled.map(({ address, from }) => ['', nameOf(address), visible(`from ${from}`)]))
}

export function plannedFills({ filled, files }: FilledClone): string[] {
  return [
    ...filled.map(({ address, from }) => `fill ${nameOf(address)} from ${from}`),
    ...files.map((file) => `write ${file}`),
  ]
}

export function withClone(report: UpReport, { filled, missing }: FilledClone): UpReport & Pick<FilledClone, 'filled'> {
  const advice = new Map(missing.flatMap((one) => (report.missing.includes(one.address) ? [[one.address, one]] : [])))
  const leftAlone = report.leftAlone.map((one) => ({ ...one, ...advice.get(one.address) }))
  return { ...report, filled, leftAlone }
}

/** The last lines of a failed run, where a reader of a CI log looks first. */
export function missingLines(report: UpReport, { missing, lacking }: FilledClone): string[] {
  const names = missing
    .flatMap(({ address, variables }) => (report.missing.includes(address) ? variables : []))
    .concat(lacking.filter((name) => report.entered?.includes(name) !== true))
  if (names.length === 0) return []
  return [
    '',
    'Values are missing, or are placeholders. Pass --from with an env file or another checkout, or set these variables:',
    ...[...new Set(names)].map((name) => `  ${visible(name)}`),
  ]
}
