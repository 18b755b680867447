/** `plenum why`: prints the verdict, the lookup from this machine, and what each of Airflow's workloads got. */
import { shellQuote } from '../../../airflow/index.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { table } from '../../../base/text/table.ts'
import { requestedKubectl } from '../../../core/kubernetes/kubectl.ts'
import type { Paint } from '../../../core/plan/index.ts'
import { openHub } from '../../../core/runtime/open-hub.ts'
import { checkLines } from '../../../terminal/check-lines.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { type ExplainedLookUp, explainLookUp, otherTeams } from '../why.ts'
import type { LookupStep } from '../why-trace.ts'
import { stepOf } from '../why-verdict.ts'
import type { WhyFlags } from './options.ts'
import { plenum } from '../../../base/findings/command-line.ts'
import { headlineOf, otherChecks } from '../why-report.ts'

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
  const { tone, text } = headlineOf(found)
  const verdict = [
    tone === 'plain' ? text : paint[tone](text),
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
      ...checkLines(otherChecks(found, strict), paint),
      ...(ok && checks.some(({ message }) => message === otherTeams().message)
        ? [`${otherTeams().message}; ${otherTeams().hint}`]
        : []),
      ...(ok && kind === 'connection' ? [untested] : []),
    ],
  ]
    .flatMap((lines) => (lines.length === 0 ? [] : lines.join('\n')))
    .join('\n\n')
}

function stepLines(title: string, steps: readonly LookupStep[]): string[] {
  return steps.length === 0 ? [] : [title, ...table(steps.map(({ step, status, text }) => ['', status, step, text]))]
}
