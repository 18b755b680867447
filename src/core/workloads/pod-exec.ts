/** Runs Python in a pod's container with `kubectl exec`. */
import { CommandError } from '../../base/findings/failure.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import type { RunResult } from '../../base/system/run.ts'
import type { Kubectl } from '../kubernetes/kubectl.ts'
import type { Obstacle, PythonRun, RunLimits } from './workload.ts'

export interface PodContainer {
  readonly namespace: string
  readonly pod: string
  readonly container: string
}

export const PERMISSIONS = 'see docs/reference/kubernetes.md#required-permissions'

export async function execPython(
  kubectl: Kubectl,
  target: PodContainer,
  program: Sensitive<string>,
  limits: RunLimits,
): Promise<PythonRun> {
  const { namespace, pod, container } = target
  const args = ['exec', `pod/${pod}`, `--namespace=${namespace}`, `--container=${container}`, '--stdin']
  const result = await kubectl.attempt([...args, '--', 'python', '-'], { ...limits, input: program.reveal() })
  return { stdout: sensitive(result.stdout), failure: obstacleOf(result, target, limits) }
}

/** kubectl's errors share a stream with Python's, so they are recognised but never quoted. */
function obstacleOf(
  { failure, stderr }: RunResult,
  target: PodContainer,
  { timeoutMs }: RunLimits,
): Obstacle | undefined {
  if (failure === undefined) return undefined
  const { namespace, pod, container } = target
  const hint = `run \`kubectl -n ${namespace} exec ${pod} -c ${container} -- python -m airflow version\` to find the cause`
  const failed = (message: string): Obstacle => ({ cause: 'failed', message, hint })
  if (failure === 'timed out')
    return {
      cause: 'timeout',
      message: `pod ${pod} did not respond within ${Math.round(timeoutMs / 1000)} seconds`,
      hint,
    }
  const status = /command terminated with exit code (\d+)\s*$/.exec(stderr)?.[1]
  if (status === '137') return failed(`Python was killed in pod ${pod}: the container stopped or ran out of memory`)
  if (status === '127' || stderr.includes('executable file not found'))
    return failed(`Python was not found in pod ${pod}`)
  if (status !== undefined) return failed(`Python exited with status ${status} in pod ${pod}`)
  if (/forbidden|unauthorized|denied the request/i.test(stderr))
    return {
      cause: 'no-access',
      message: `no permission to exec into pods in namespace ${namespace}`,
      hint: PERMISSIONS,
    }
  if (/\(NotFound\)|container not found|completed pod|not running|CONTAINER_EXITED/.test(stderr))
    return { cause: 'not-running', message: `pod ${pod} has stopped or is restarting`, hint }
  return failed(`kubectl exec into pod ${pod} ${failure}`)
}

/** Turns a failed kubectl request into an obstacle, and rethrows any other error. */
export function requestObstacle(error: unknown): Obstacle {
  if (!(error instanceof CommandError) || error.code !== 'kubectl-failed') throw error
  const { message } = error
  return /forbidden|unauthorized/i.test(message)
    ? { cause: 'no-access', message, hint: PERMISSIONS }
    : { cause: 'failed', message, hint: 'check that kubectl can reach the cluster' }
}
