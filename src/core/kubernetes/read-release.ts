/** Checks the settings of each workload in a release against the role that it should use. */
import { AirflowDatabaseError } from '../../airflow/db/errors.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { accessOf, admitsAccount, type HubRole, readersOf } from '../../hub/index.ts'
import type { AirflowEndpoint } from '../credentials/airflow-files.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import {
  type AirflowWorkload,
  executorOfScheduler,
  type Launching,
  launchingOf,
  taskPodsOf,
  UNKNOWN,
} from './airflow-processes.ts'
import { exposedVariables } from './exposed-variables.ts'
import { findRelease, wantedRole } from './find-release.ts'
import type { Kubectl } from './kubectl.ts'
import type { ReleaseOptions } from './release.ts'
import { type ReleaseProblem, upgradeHint } from './release-findings.ts'
import { hiddenOption, ifNotAirflow, initHint, type StoredOption, updateHint } from './workload-advice.ts'
import {
  type OverriddenOptionProblem,
  initProblems,
  namedRole,
  noSettings,
  type RoleSettings,
  settingsOfRole,
  settingsProblems,
} from './workload-settings.ts'

export interface CheckedWorkload extends AirflowWorkload {
  /** The role that the workload should use. */
  readonly role: HubRole
  readonly problems: readonly ReleaseProblem[]
}

export interface DeployedRelease {
  readonly name: string
  readonly namespace: string
  readonly workloads: readonly CheckedWorkload[]
  /** The other Helm releases of Airflow in the namespace. */
  readonly others: readonly string[]
  /** The scheduler's executor. Empty if its settings do not specify one. */
  readonly executor: string
  /** The contents of the scheduler's airflow_local_settings.py. Empty if the file is not mounted. */
  readonly localSettings: string
  /** Absent if the scheduler's settings could not be read. */
  readonly launching?: Launching
}

interface Roles {
  readonly all: readonly RoleSettings[]
  /** The namespace of the release. */
  readonly home: string
  readonly stored: StoredOption
}

/** Reads a release's workloads and checks each one. @throws {CommandError} if the workloads cannot be listed. */
export async function readRelease(
  hub: OpenHub,
  kubectl: Kubectl,
  endpoint: AirflowEndpoint,
  options: ReleaseOptions,
  stored: StoredOption,
): Promise<DeployedRelease> {
  const { name, namespace, others, workloads: own, readData } = await findRelease(hub, kubectl, options)
  const all = readersOf(accessOf(hub.hub, hub.target)).map((role) => settingsOfRole(hub, role, endpoint))
  const roles = { all, home: namespace, stored }
  const workloads = await Promise.all(own.map((one) => check(hub, one, roles)))
  const release = { name, namespace, workloads, others }
  const scheduler = workloads.find(({ component }) => component === 'scheduler')
  if (scheduler === undefined) return { ...release, executor: '', localSettings: '' }
  const withProblem = (problem: ReleaseProblem): CheckedWorkload[] =>
    workloads.map((one) => (one === scheduler ? { ...one, problems: [...one.problems, problem] } : one))
  try {
    const executor = await executorOfScheduler(scheduler)
    const file = await scheduler.main.file('/opt/airflow/config/airflow_local_settings.py')
    const known = {
      ...release,
      executor,
      launching: await launchingOf(scheduler),
      localSettings: file.kind === 'text' ? file.text : '',
    }
    if (!executor.includes('Kubernetes')) return known
    const tasks = await taskPodsOf(scheduler, readData)
    return { ...known, workloads: tasks ? [...workloads, await check(hub, tasks, roles)] : withProblem(NO_TEMPLATE) }
  } catch (error) {
    return { ...release, executor: '', localSettings: '', workloads: withProblem(unchecked(error)) }
  }
}

const NO_TEMPLATE: ReleaseProblem = {
  severity: 'warning',
  message: "could not read the scheduler's pod_template_file, so the role of task pods was not checked",
  hint: 'mount the template from a ConfigMap, as the official chart does',
}

async function check(hub: OpenHub, workload: AirflowWorkload, roles: Roles): Promise<CheckedWorkload> {
  const { all } = roles
  const settingsFor = (named?: RoleSettings): RoleSettings => {
    const { name } = wantedRole(hub, workload, named?.role, roles.home)
    const settings = all.find(({ role }) => role.name === name)
    if (settings === undefined) throw new Error(`role ${name} is missing from the list of Airflow's roles`)
    return settings
  }
  let wanted = settingsFor()
  const isKept = hub.target.keepsOldValues
  const hidden: OverriddenOptionProblem = (option, given) => hiddenOption(workload, option, given, roles.stored, isKept)
  const problems: ReleaseProblem[] = []
  try {
    wanted = settingsFor(await namedRole(workload.main, all))
    problems.push(...(await settingsProblems(workload.main, wanted, all, hidden)))
    const hasError = problems.some(({ severity }) => severity === 'error')
    for (const init of !hasError && hub.hub.airflow.options.size > 0 ? workload.inits : [])
      problems.push(...(await checkInit(workload, init, { wanted, all, hidden })))
    problems.push(...(await workload.startProblems()), ...writerProblems(hub, workload))
    problems.push(...exposedVariables(hub.hub, wanted.role, await workload.main.variableNames(), isKept))
  } catch (error) {
    problems.push(unchecked(error))
  }
  const update = updateHint(workload, wanted.role)
  const advised = problems.map((one): ReleaseProblem => {
    if (one.message === noSettings().message && workload.component === UNKNOWN)
      return {
        severity: 'unchecked',
        message:
          "cannot tell whether this container runs Airflow. It has Airflow's image or environment variables, but an unrecognised command and none of Plenum's settings",
        hint: ifNotAirflow(update, workload.main),
      }
    return one.hint === upgradeHint() ? { ...one, hint: update } : one
  })
  return { ...workload, role: wanted.role, problems: advised }
}

function writerProblems({ hub, target }: OpenHub, { component, account }: AirflowWorkload): ReleaseProblem[] {
  const login = accessOf(hub, target).roles.find(({ purpose }) => purpose.kind === 'writer')?.login
  if (login === undefined || ['api-server', 'webserver'].includes(component) || !admitsAccount(login, account))
    return []
  const hint = 'give the API server a service account of its own, or remove airflow_writes'
  return [{ severity: 'error', message: `its service account ${account.name} may write connections to Vault`, hint }]
}

async function checkInit(
  workload: AirflowWorkload,
  { view, isKnown }: AirflowWorkload['inits'][number],
  { wanted, all, hidden }: { wanted: RoleSettings; all: readonly RoleSettings[]; hidden: OverriddenOptionProblem },
): Promise<ReleaseProblem[]> {
  const its = `init container ${view.container.name}`
  const named = await namedRole(view, all)
  const login = named?.role.login
  if (named !== undefined && (login === undefined || named === wanted || admitsAccount(login, workload.account)))
    return (await initProblems(view, named, all, hidden)).map((one) => ({ ...one, message: `${its}: ${one.message}` }))
  const [message, hint] = [
    `${its} cannot log in to Vault to read Airflow's options`,
    initHint(workload, view, wanted.role),
  ]
  return isKnown
    ? [{ severity: 'error', message, hint }]
    : [
        {
          severity: 'warning',
          message: `${message} (a problem only if this container runs Airflow)`,
          hint: ifNotAirflow(hint, view),
        },
      ]
}

function unchecked(error: unknown): ReleaseProblem {
  if (!(error instanceof AirflowDatabaseError || (error instanceof CommandError && error.code === 'kubectl-failed')))
    throw error
  const hint =
    error instanceof CommandError
      ? 'you need permission to read the ConfigMaps and Secrets that the pods refer to'
      : undefined
  return { severity: 'unchecked', message: `could not check the workload's settings: ${error.message}`, hint }
}
