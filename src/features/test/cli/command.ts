/** `plenum test`: checks that connections work by connecting with them. */
import { usageError } from '../../../base/findings/failure.ts'
import { requestedKubectl } from '../../../core/kubernetes/kubectl.ts'
import { openHub } from '../../../core/runtime/open-hub.ts'
import { locationOf } from '../../../core/workloads/find.ts'
import { passes } from '../../../hub/formats/check-result.ts'
import { isInPipeline } from '../../../terminal/consent-rule.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { exitStatusOf } from '../model/result.ts'
import { testConnections } from '../test-connections.ts'
import type { TestFlags } from './options.ts'
import { resultsText } from './output.ts'
import { plenum } from '../../../base/findings/command-line.ts'

const MAX_TIMEOUT_MS = 3_600_000

export async function test(options: TestFlags, screen: Screen, given: readonly string[]): Promise<number> {
  const { all = false, project, airflow: python, timeout: timeoutMs, httpPath, allowUnverified = false } = options
  if (given.length === 0 && !all && project === undefined)
    throw usageError(
      'no connection specified',
      `pass a connection ID, --all or --project <name>; run ${plenum('list')} to see the IDs`,
    )
  if (given.length > 0 && all)
    throw usageError('--all cannot be combined with connection IDs', 'pass either --all or connection IDs')
  if (timeoutMs > MAX_TIMEOUT_MS) throw usageError('--timeout is too long', 'the maximum is 1h')
  if (python !== undefined && (options.kubectl ?? options.kubeContext) !== undefined)
    throw usageError(
      '--airflow and --no-airflow test from this machine, not in the cluster',
      'remove them, or --kubectl and --kube-context',
    )
  if (options.showError && (screen.json || screen.io.stdout.isTTY !== true || isInPipeline(screen.io.env)))
    throw usageError(
      '--show-error works only in a terminal, because an error may contain secrets that Plenum does not know',
      'run the command outside CI, without --json, a pipe or a redirection',
    )
  const ids = given.length === 0 ? undefined : given
  const hub = openHub(options, screen, 'unchecked')
  const tested = await interruptible(async (signal) => {
    const { release, namespace } = options
    const kubectl = await requestedKubectl(hub, options, signal)
    if ((release ?? namespace) !== undefined && (kubectl ?? locationOf(hub)?.kubernetes) === undefined)
      throw usageError('--release and --namespace require access to the cluster', 'add --kubectl')
    return testConnections(hub, {
      ids,
      project,
      python,
      timeoutMs,
      httpPath,
      showsError: options.showError,
      kubectl,
      release,
      namespace,
      observer: screen,
      signal,
    })
  })
  const status = exitStatusOf(tested.results, allowUnverified)
  const isChecked = passes(tested.checks, options.strict)
  if (tested.results.length === 0) screen.sayAlways(`no connections to test in ${hub.environment}`)
  else screen.print(resultsText(tested, screen.paint))
  if (status === 1 && tested.results.length > 0 && exitStatusOf(tested.results, true) !== 1)
    screen.say(
      'no test failed, but some connections could not be verified; pass --allow-unverified to treat this as success',
    )
  screen.document({ ok: isChecked && exitStatusOf(tested.results, false) === 0, ...tested })
  return isChecked ? status : 1
}
