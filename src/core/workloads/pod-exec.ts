/** Runs Python in a pod's container with `kubectl exec`. */
import type { Duplex } from 'node:stream'
import { CommandError } from '../../base/findings/failure.ts'
import { openPipe } from '../../base/system/pipe.ts'
import type { Kubectl } from '../kubernetes/kubectl.ts'
import { containerPython, HIDDEN_SETTINGS, pythonCommand } from './container-python.ts'
import { type KnownError, launchedWorkload } from './launcher.ts'
import type { Obstacle, Workload } from './workload.ts'

export interface PodContainer {
  readonly namespace: string
  readonly pod: string
  readonly container: string
}

export interface PodWorkload extends Workload {
  /** Starts a Python program, and connects to its standard input and output. */
  pipePython(program: string, ...args: string[]): Duplex
}

export const PERMISSIONS = 'see docs/reference/kubernetes.md#required-permissions'

/** The exit codes come first, because Python's own output could match the other patterns. */
const KNOWN_ERRORS: readonly KnownError[] = [
  [/terminated with exit code 137\s*$/, 'failed', 'Python was killed: the container stopped or ran out of memory'],
  [/terminated with exit code 142\s*$/, 'timeout', 'Python did not finish in time'],
  [/terminated with exit code \d+\s*$/, 'failed', 'Python failed'],
  [/executable file not found/, 'failed', 'the image has no shell'],
  [/forbidden|unauthorized|denied the request/i, 'no-access', 'no permission for pods/exec'],
  [
    /\(NotFound\)|container not found|completed pod|not running|CONTAINER_EXITED/,
    'not-running',
    'the container has stopped',
  ],
  [/error dialing backend|does not have a host/, 'failed', "the cluster cannot reach the pod's node"],
]

export function podWorkload(
  { command }: Kubectl,
  identity: Omit<Workload, 'runPython'>,
  { namespace, pod, container }: PodContainer,
  hint = `run \`kubectl -n ${namespace} exec ${pod} -c ${container} -- airflow version\` for details`,
): PodWorkload {
  const exec = ['exec', `pod/${pod}`, `--namespace=${namespace}`, `--container=${container}`, '--stdin']
  const start = [...command.args, ...exec, '--']
  const knownErrors = [HIDDEN_SETTINGS, ...KNOWN_ERRORS]
  return {
    ...launchedWorkload(identity, { ...command, args: [...start, ...containerPython()], hint, knownErrors }),
    isPod: true,
    pipePython: (...words) => openPipe(command.program, [...start, ...pythonCommand(...words)], command),
  }
}

/** Turns a failed kubectl request into an obstacle, and rethrows any other error. */
export function requestObstacle(error: unknown): Obstacle {
  if (!(error instanceof CommandError) || error.code !== 'kubectl-failed') throw error
  const { message } = error
  return /forbidden|unauthorized/i.test(message)
    ? { cause: 'no-access', message, hint: PERMISSIONS }
    : { cause: 'failed', message, hint: 'check that kubectl can reach the cluster' }
}
