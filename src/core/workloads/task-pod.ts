/** Runs Python in a short-lived copy of a KubernetesExecutor task pod. */
import { randomBytes } from 'node:crypto'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { run, type RunResult } from '../../base/system/run.ts'
import { waitUntil } from '../../base/system/wait-until.ts'
import type { Kubectl } from '../kubernetes/kubectl.ts'
import { lastWarning, type PodStatus, readPods } from '../kubernetes/pod-status.ts'
import { PERMISSIONS, type PodContainer, podWorkload, requestObstacle } from './pod-exec.ts'
import type { TaskPod } from './task-pod-template.ts'
import type { Obstacle, PythonRun, RunLimits, Workload } from './workload.ts'

const NAME = 'plenum-probe'
const START_MS = 120_000
const REQUEST_MS = 45_000
const FIX_TEMPLATE = "tasks may fail in the same way: check the executor's pod template"

/** Succeeds once the image's entry point, which may install packages or export settings, has started the sleep. */
const IS_SLEEPING = `import glob, sys; sys.exit(not any(open(f, "rb").read().split(b"\\0")[3:] == [b"${NAME}", b""] for f in glob.glob("/proc/[0-9]*/cmdline")))`

type Identity = Omit<Workload, 'runPython'>

/** Each run creates a pod and deletes it. */
export function taskPodWorkload(kubectl: Kubectl, identity: Identity, template: Sensitive<TaskPod>): Workload {
  return {
    ...identity,
    isPod: true,
    runPython: (program, limits) => runInTaskPod(kubectl, identity, template, program, limits),
  }
}

async function runInTaskPod(
  kubectl: Kubectl,
  identity: Identity,
  template: Sensitive<TaskPod>,
  program: Sensitive<string>,
  limits: RunLimits,
): Promise<PythonRun> {
  const {
    metadata: { namespace },
    spec,
  } = template.reveal()
  const pod = `${NAME}-${randomBytes(5).toString('hex')}`
  const target = { namespace, pod, container: spec.containers[0].name }
  const remove = ['delete', `pod/${pod}`, `--namespace=${namespace}`, '--ignore-not-found', '--wait=false']
  const failed = (failure: Obstacle): PythonRun => ({
    stdout: sensitive(''),
    failure: { ...failure, message: `${identity.name}: ${failure.message}` },
  })
  // Test the permission first, so as not to create a pod that cannot be deleted.
  const refusal = await kubectl.run(remove).then(() => undefined, requestObstacle)
  if (refusal !== undefined) return failed(refusal)
  const seconds = Math.ceil((START_MS + limits.timeoutMs) / 1000)
  let result: PythonRun
  let isLeft: boolean
  try {
    const obstacle =
      (await create(kubectl, JSON.stringify(sleepingPod(template.reveal(), pod, seconds)))) ??
      (await awaitStart(kubectl, target, limits.signal).catch(requestObstacle))
    result = obstacle
      ? failed(obstacle)
      : await podWorkload(kubectl, identity, target, FIX_TEMPLATE).runPython(program, limits)
  } finally {
    isLeft = (await uninterrupted(kubectl, remove)).failure !== undefined
  }
  if (!isLeft) return result
  const message = [result.failure?.message, `could not delete pod ${pod}`].filter(Boolean).join('; ')
  return { ...result, failure: { cause: 'failed', message, hint: `run \`kubectl -n ${namespace} delete pod ${pod}\`` } }
}

/** Returns the task's pod, changed to sleep and to stop after `seconds` even if nobody deletes it. */
function sleepingPod({ metadata, spec }: TaskPod, name: string, seconds: number): object {
  const [task, ...sidecars] = spec.containers
  // A scheduler watches pods by `airflow-worker`, and adopts those that are not marked as done. The other labels stay,
  // because network policies and sidecar injectors select by them.
  const labels = { ...metadata.labels, 'airflow-worker': undefined, airflow_executor_done: 'True', [NAME]: 'true' }
  const sleeping = {
    ...task,
    args: ['python', '-c', `import time; time.sleep(${seconds})`, NAME],
    readinessProbe: { exec: { command: ['python', '-ISc', IS_SLEEPING] }, periodSeconds: 2, timeoutSeconds: 10 },
    livenessProbe: undefined,
    startupProbe: undefined,
  }
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { ...metadata, name, labels },
    spec: {
      ...spec,
      containers: [sleeping, ...sidecars],
      restartPolicy: 'Never',
      activeDeadlineSeconds: seconds,
      terminationGracePeriodSeconds: 1,
    },
  }
}

/** The deletion must run after an interruption, and an abandoned creation could take effect after the deletion. */
function uninterrupted({ command }: Kubectl, args: readonly string[], input = ''): Promise<RunResult> {
  return run(command.program, [...command.args, ...args], {
    env: command.env,
    input,
    stderr: 'pipe',
    timeoutMs: REQUEST_MS,
  })
}

async function create(kubectl: Kubectl, input: string): Promise<Obstacle | undefined> {
  const args = ['create', '--filename=-', '--validate=false']
  const { failure, stderr } = await uninterrupted(kubectl, args, input)
  if (failure === undefined) return undefined
  if (stderr.includes('cannot create resource'))
    return { cause: 'no-access', message: 'no permission to create pods', hint: PERMISSIONS }
  const error = withoutValues(stderr, input).replaceAll(/^Warning: .*|error when creating "STDIN": /gm, '')
  const message = `could not be created: ${error.replaceAll(/\s+/g, ' ').trim() || `kubectl ${failure}`}`
  return { cause: 'failed', message, hint: FIX_TEMPLATE }
}

/**
 * Hides the manifest's variables, commands and annotations, which an admission error may quote. Works word by word,
 * because the error may escape the punctuation in a value.
 */
function withoutValues(error: string, manifest: string): string {
  const word = /[\p{L}\p{N}]+/gu
  const hidden = new Set<string>()
  const names = new Set<unknown>()
  JSON.parse(manifest, (key, value: unknown) => {
    if (['name', 'namespace', 'serviceAccountName'].includes(key)) names.add(value)
    if (['value', 'command', 'args', 'annotations'].includes(key))
      for (const text of typeof value === 'object' ? Object.values(value ?? {}) : [value])
        for (const [one] of String(text).matchAll(word)) hidden.add(one)
    return value
  })
  const hide = (one: string): string => (one.length > 3 && hidden.has(one) ? '***' : one)
  // A name such as `airflow-worker` stays readable, although its words also occur in values.
  return error
    .replaceAll(/\\(?:u[\da-f]{4}|[nrt])/g, ' ')
    .replaceAll(/[\p{L}\p{N}-]+/gu, (one) => (one.includes('-') && names.has(one) ? one : one.replaceAll(word, hide)))
}

async function awaitStart(
  kubectl: Kubectl,
  { namespace, pod, container }: PodContainer,
  signal: AbortSignal,
): Promise<Obstacle | undefined> {
  // Sidecars count too, because an agent or a proxy may be the route to Vault.
  const isReady = ({ running }: PodStatus): boolean =>
    running.has(container) && [...running.values()].every((one) => one.isReady)
  const [status] = await waitUntil(
    { waitMs: START_MS, intervalMs: 1000, signal },
    () => readPods(kubectl, namespace, `metadata.name=${pod}`),
    ([one]) => one === undefined || one.isOver || one.isStuck || isReady(one),
  )
  if (status !== undefined && isReady(status)) return undefined
  if (status === undefined || status.isOver || status.isStuck)
    return {
      cause: 'failed',
      message: `did not start: ${status?.state ?? 'it was deleted'}`,
      hint: FIX_TEMPLATE,
    }
  const state = status.running.has(container) ? 'its entry point or a sidecar is not ready' : status.state
  const warning = await lastWarning(kubectl, namespace, pod).catch((error: unknown) => requestObstacle(error).message)
  const message = `did not start within ${START_MS / 1000} seconds: ${state}${warning ? ` (${warning})` : ''}`
  return { cause: 'timeout', message, hint: FIX_TEMPLATE }
}
