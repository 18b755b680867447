/** Formats the results of `plenum test` as text. Pure. */
import { visible } from '../../../base/sensitive/index.ts'
import { table } from '../../../base/text/table.ts'
import type { Paint } from '../../../core/plan/index.ts'
import { THIS_MACHINE } from '../../../hub/formats/check-result.ts'
import { showError } from '../model/hooks.ts'
import type { ConnectionTest, TestStatus, TestStep } from '../model/result.ts'
import type { TestedConnections } from '../test-connections.ts'
import { plenum } from '../../../base/findings/command-line.ts'

const STATUSES: Readonly<Record<TestStatus, string>> = {
  ok: 'ok',
  failed: 'failed',
  unverified: 'unverified',
  untested: 'not tested',
}

const STEPS: Readonly<Partial<Record<TestStep, string>>> = { dns: 'DNS', tcp: 'TCP', tls: 'TLS' }

export function resultsText({ airflow, results, checks }: TestedConnections, paint: Paint): string {
  const rows = results.flatMap((result) => {
    const { status, id, step, message, hint, note, differs, error } = result
    const color = status === 'ok' ? paint.good : status === 'failed' ? paint.bad : paint.warn
    const advice = error !== undefined && hint === showError() ? null : hint
    const details = [methodText(result, airflow?.version), note, advice].flatMap((text) => text?.split('\n') ?? [])
    const fields = differs.map(visible).join(', ')
    const difference = `tested the values in Vault, which differ from plenum.yaml (${fields}): see ${plenum('plan')}`
    return [
      [color(STATUSES[status]), visible(id), step === null ? message : `${STEPS[step] ?? step}: ${message}`],
      ...(error === undefined ? [] : [['', '', `error: ${visible(error.reveal())}`]]),
      ...details.map((line) => ['', '', paint.dim(line)]),
      ...(differs.length === 0 ? [] : [['', '', paint.warn(difference)]]),
    ]
  })
  const totals = Object.entries(STATUSES).flatMap(([status, name]) => {
    const count = results.filter((one) => one.status === status).length
    return count === 0 ? [] : `${count} ${name}`
  })
  const gaps = checks.flatMap(({ message, hint }) => [
    paint.warn(message),
    ...(hint === null ? [] : [`  ${paint.dim(hint)}`]),
  ])
  return [...table(rows, { colored: true }), ...(results.length > 1 ? [totals.join(', ')] : []), ...gaps].join('\n')
}

function methodText(
  { method, hook, type, address, evidence, step }: ConnectionTest,
  version: string | undefined,
): string | null {
  if (method === 'none') return null
  const isHere = evidence === THIS_MACHINE
  if (step === 'lookup' && !isHere) return `in ${evidence}`
  const names = {
    airflow: isHere ? `${hook ?? 'VaultBackend'} from Airflow ${version}` : (hook ?? 'hook'),
    builtin: `built-in ${type} test`,
    reachability: 'reachability test',
  }
  return [names[method], address ?? [], `${isHere ? 'from' : 'in'} ${evidence}`].flat().join(', ')
}
