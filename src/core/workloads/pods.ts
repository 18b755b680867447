/** Finds the pods of a Kubernetes release in which to ask Airflow. */
import { AirflowDatabaseError } from '../../airflow/db/errors.ts'
import { accessOf, lookupFoldersOf, readersOf } from '../../hub/index.ts'
import { mayBeCrashLooping } from '../docker/crash-loop.ts'
import { type AirflowWorkload, executorOfScheduler } from '../kubernetes/airflow-processes.ts'
import { findRelease, type FoundRelease, wantedRole } from '../kubernetes/find-release.ts'
import { teamsWithWorkers } from '../kubernetes/hub-pods.ts'
import type { Kubectl } from '../kubernetes/kubectl.ts'
import { onePerRevision, type PodStatus, readPods } from '../kubernetes/pod-status.ts'
import type { ReleaseOptions } from '../kubernetes/release.ts'
import { namedRole } from '../kubernetes/workload-settings.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { componentOfName } from './components.ts'
import { type PodWorkload, podWorkload, requestObstacle } from './pod-exec.ts'
import { taskPodWorkload } from './task-pod.ts'
import { readTaskPods } from './task-pod-template.ts'
import type { FoundWorkloads, Obstacle, Workload } from './workload.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { shellQuote } from '../../base/text/shell-quote.ts'

interface PodOptions extends ReleaseOptions {
  /** Leaves out the other teams' pods. */
  readonly project?: string | undefined
  readonly signal: AbortSignal
}

interface Search {
  readonly hub: OpenHub
  readonly kubectl: Kubectl
  readonly release: FoundRelease
  readonly isWanted: (project: string | undefined) => boolean
  readonly signal: AbortSignal
}

type Candidate = Workload | Obstacle

const UNFINISHED = 'status.phase!=Succeeded,status.phase!=Failed'

/**
 * Returns a running pod for each revision of each Deployment and StatefulSet. With KubernetesExecutor, adds a task pod
 * for each team, which exists only while it runs Python.
 */
export async function findPodWorkloads(hub: OpenHub, kubectl: Kubectl, options: PodOptions): Promise<FoundWorkloads> {
  const isWanted = (project: string | undefined): boolean =>
    project === undefined || project === (options.project ?? project)
  let restart: string | undefined
  const found = await findRelease(hub, kubectl, options)
    .then((release) => {
      if (release.namespaces.length === 1) restart = restartCommand(kubectl, release)
      return inRelease({ hub, kubectl, release, isWanted, signal: options.signal })
    })
    .catch(unreadable)
  return { workloads: found.filter(isWorkload), obstacles: found.filter((one) => 'cause' in one), restart }
}

function restartCommand({ context }: Kubectl, { namespace, workloads }: FoundRelease): string {
  const controllers = workloads
    .map(({ controller }) => controller)
    .filter((one) => /^(?:Deployment|StatefulSet)\//.test(one))
  const words = ['--context', context, '-n', namespace, 'rollout', 'restart', ...new Set(controllers)]
  return `kubectl ${words.map(shellQuote).join(' ')}`
}

/** Returns a running pod of one component. @throws {CommandError} */
export async function findComponentPod(
  hub: OpenHub,
  kubectl: Kubectl,
  release: FoundRelease,
  component: string,
): Promise<PodWorkload | Obstacle> {
  const workload = release.workloads.find((one) => one.component === component)
  const pods = await readPods(kubectl, workload?.account.namespace ?? release.namespace, UNFINISHED)
  const found = workload ? await inWorkload({ hub, kubectl, release, isWanted: () => true }, workload, pods) : []
  const message = `release ${release.name} has no ${component} in namespace ${release.namespace}`
  return found.find(isWorkload) ?? found[0] ?? { cause: 'not-running', message, hint: CHECK_RELEASE }
}

const CHECK_RELEASE = 'install the release, or check its name, namespace and context'

async function inRelease(search: Search): Promise<Candidate[]> {
  const { kubectl, release } = search
  const listed = new Map<string, Promise<PodStatus[]>>()
  const found: Candidate[] = []
  // Flower looks up no connections or variables.
  for (const workload of release.workloads.filter(({ component }) => component !== 'flower')) {
    const { namespace } = workload.account
    const pods = listed.get(namespace) ?? readPods(kubectl, namespace, UNFINISHED)
    listed.set(namespace, pods)
    const own: Candidate[] = await pods.then((all) => inWorkload(search, workload, all)).catch(unreadable)
    found.push(...own)
    for (const scheduler of workload.component === 'scheduler' ? own.filter(isWorkload) : [])
      found.push(...(await taskPods(search, workload, scheduler).catch(unreadable)))
  }
  if (found.length > 0) return [...new Map(found.map((one) => [isWorkload(one) ? one : one.message, one])).values()]
  const message = `release ${release.name} has no Airflow pods in namespace ${release.namespace}`
  return [{ cause: 'not-running', message, hint: CHECK_RELEASE }]
}

async function inWorkload(
  search: Omit<Search, 'signal'>,
  workload: AirflowWorkload,
  all: readonly PodStatus[],
): Promise<(PodWorkload | Obstacle)[]> {
  const project = await projectOf(search, workload)
  if (!search.isWanted(project)) return []
  const {
    controller,
    account: { namespace },
  } = workload
  const container = workload.main.container.name
  const stopped = (message: string): Obstacle => ({
    cause: 'not-running',
    message,
    hint: `wait for the pods to start, or run \`kubectl -n ${namespace} describe pods\` to find the cause`,
  })
  const pods = onePerRevision(
    all.filter((pod) => pod.controller === controller),
    container,
  )
  if (pods.length === 0) return [stopped(`${workload.name} has no running pod`)]
  return pods.map(({ name: pod, running, state }) => {
    const own = running.get(container)
    if (own === undefined) return stopped(`pod ${pod} is not running (${state})`)
    if (mayBeCrashLooping(own.restarts, own.since, Date.now())) return stopped(`pod ${pod} is restarting`)
    const name = workload.name.includes('/') ? `pod ${pod}/${container}` : `pod ${pod}`
    const component = componentOfName(workload.component) ?? 'all'
    return podWorkload(search.kubectl, { name, component, project }, { namespace, pod, container })
  })
}

async function projectOf(
  { hub, release }: Pick<Search, 'hub' | 'release'>,
  workload: AirflowWorkload,
): Promise<string | undefined> {
  if (hub.hub.teams === undefined) return undefined
  const roles = readersOf(accessOf(hub.hub, hub.target)).map((role) => ({
    role,
    kwargs: { connections_path: lookupFoldersOf(hub.hub, role.purpose, 'connection') },
  }))
  const { purpose } = wantedRole(hub, workload, (await namedRole(workload.main, roles))?.role, release.namespace)
  return purpose.kind === 'team' ? purpose.project : undefined
}

async function taskPods(search: Search, workload: AirflowWorkload, scheduler: Workload): Promise<Candidate[]> {
  const { hub, kubectl, release, isWanted, signal } = search
  if (!(await executorOfScheduler(workload)).includes('Kubernetes')) return []
  const projects = [undefined, ...teamsWithWorkers(hub).filter(isWanted)]
  const answer = await readTaskPods(scheduler, projects, signal)
  if ('cause' in answer) return [answer]
  return projects.map((project, index): Candidate => {
    const template = answer.pods[index]
    const name = project === undefined ? 'task pod' : `task pod of team ${project}`
    const hint = `deploy the DAG that ${plenum('airflow dag')} prints`
    if (!template) return { cause: 'no-location', message: `the task policy defines no ${name}`, hint }
    // The pod is created with the user's permissions, so the scheduler must not be free to choose the namespace.
    const { namespace } = template.reveal().metadata
    if (!release.namespaces.includes(namespace))
      return {
        cause: 'no-consent',
        message: `the ${name} would run outside the release, in namespace ${namespace}`,
        hint,
      }
    return taskPodWorkload(kubectl, { name, component: 'worker', project }, template)
  })
}

function isWorkload(one: Candidate): one is Workload {
  return 'runPython' in one
}

function unreadable(error: unknown): Candidate[] {
  if (!(error instanceof AirflowDatabaseError)) return [requestObstacle(error)]
  return [{ cause: 'failed', message: error.message, hint: "fix the release's airflow.cfg" }]
}
