/** `plenum why`: prints the verdict, the lookup from this machine, and what each of Airflow's workloads got. */
import { VERDICT } from '../../../hub/formats/check-result.ts'
import { shellQuote } from '../../../airflow/index.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { table } from '../../../base/text/table.ts'
import { requestedKubectl } from '../../../core/kubernetes/kubectl.ts'
import type { Paint } from '../../../core/plan/index.ts'
import { describeCheck } from '../../../core/reconcile/report-findings.ts'
import { isFromReport } from '../../../core/reconcile/verified.ts'
import { openHub } from '../../../core/runtime/open-hub.ts'
import { checkLines } from '../../../terminal/check-lines.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { type ExplainedLookUp, explainLookUp, otherTeams } from '../why.ts'
import type { LookupStep } from '../why-trace.ts'
import { stepOf } from '../why-verdict.ts'
import type { WhyFlags } from './options.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export async function why(options: WhyFlags, screen: Screen, name: string): Promise<number> {
  const hub = openHub(options, screen, 'unchecked')
  const { project, release, namespace, strict = false, airflow: asksAirflow } = options
  const found = await interruptible(async (signal) => {
    const kubectl = await requestedKubectl(hub, options, signal)
    return explainLookUp(hub, name, {
      project,
      kubectl,
      release,
      namespace,
      strict,
      asksAirflow,
      observer: screen,
      signal,
    })
  })
  screen.print(lookupText(found, strict, screen.paint))
  screen.document(found)
  return found.ok ? 0 : 1
}

function lookupText(found: ExplainedLookUp, strict: boolean, paint: Paint): string {
  const { ok, kind, id, reason, hint, steps, workloads, checks } = found
  const others = checks
    .filter((one) => one.state !== 'ok' && !isFromReport(one) && describeCheck(one) !== reason)
    // Most people's tokens cannot run the operator's checks, which says nothing about this id.
    .filter(({ code, state }) => strict || state !== 'not-checked' || code.startsWith('airflow-'))
  const verdict = [
    headline(found, paint),
    ...(reason === null ? [] : [`reason: ${visible(reason)}`]),
    ...(hint === null ? [] : [`fix:    ${hint.split('\n').map(visible).join('\n        ')}`]),
  ]
  const untested = `only the lookup was checked; run ${plenum(`test ${visible(shellQuote(id))}`)} to test the connection itself`
  return [
    verdict,
    [
      ...stepLines('from this machine:', steps),
      ...stepLines(
        'in Airflow:',
        workloads.map((one) => stepOf(one, checks)),
      ),
    ],
    [
      ...checkLines(others, paint),
      ...(ok && checks.some(({ message }) => message === otherTeams().message)
        ? [`${otherTeams().message}; ${otherTeams().hint}`]
        : []),
      ...(ok && kind === 'connection' ? [untested] : []),
    ],
  ]
    .flatMap((lines) => (lines.length === 0 ? [] : lines.join('\n')))
    .join('\n\n')
}

function headline({ kind, id, outcome, message, reason, steps, checks }: ExplainedLookUp, paint: Paint): string {
  const entry = `${kind === 'env' ? 'environment variable' : kind} ${visible(id)}`
  if (kind === 'env' && outcome === 'unknown' && steps.length === 0)
    return paint.warn(`${entry} does not come from Vault`)
  if (outcome === 'unknown') return paint.warn(`cannot determine whether Airflow can read ${entry} from Vault`)
  if (outcome === 'not-found')
    return paint.bad(message === null ? `Airflow does not get Vault's value for ${entry}` : visible(message))
  if (reason !== null) return paint.bad(`${entry} is in Vault, but Airflow cannot rely on it`)
  const states = new Set(checks.flatMap(({ code, state }) => (code === VERDICT ? state : [])))
  if (kind === 'env' && states.size === 0) return `${entry} is in Vault, for other programs than Airflow`
  return states.has('ok') && !states.has('not-checked')
    ? paint.good(`Airflow gets ${entry} from Vault`)
    : paint.warn(
        `${entry} was found from this machine, but ${states.has('ok') ? 'only partly' : 'not'} checked in Airflow`,
      )
}

function stepLines(title: string, steps: readonly LookupStep[]): string[] {
  return steps.length === 0 ? [] : [title, ...table(steps.map(({ step, status, text }) => ['', status, step, text]))]
}
