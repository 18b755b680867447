/** Reads the workloads of a release, decides which role each should use, and checks its settings for that role. */
import { AirflowDatabaseError } from '../../airflow/db/errors.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { accessOf, admitsAccount, type HubRole, readersOf, serviceAccountsOf, vaultNameOf } from '../../hub/index.ts'
import type { AirflowEndpoint } from '../credentials/airflow-files.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import {
  type AirflowWorkload,
  airflowWorkloads,
  executorOfScheduler,
  taskPodsOf,
  UNKNOWN,
} from './airflow-processes.ts'
import type { ReadData } from './container-view.ts'
import { exposedVariables } from './exposed-variables.ts'
import { centralPodRole } from './hub-pods.ts'
import type { Kubectl } from './kubectl.ts'
import { resolveReleaseName, type ReleaseOptions } from './release.ts'
import { type ReleaseProblem, UPGRADE } from './release-findings.ts'
import { hiddenOption, ifNotAirflow, initHint, type StoredOption, updateHint } from './workload-advice.ts'
import {
  type OverriddenOptionProblem,
  initProblems,
  namedRole,
  NO_SETTINGS,
  type RoleSettings,
  settingsOfRole,
  settingsProblems,
} from './workload-settings.ts'
import { findData, readWorkloads } from './workloads.ts'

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
}

interface Roles {
  readonly all: readonly RoleSettings[]
  /** The namespace of the release. */
  readonly home: string
  readonly stored: StoredOption
}

/**
 * These components serve all teams, so they must never use a team's role. They would expose that team's entries to the
 * other teams.
 */
const CENTRAL: ReadonlySet<string> = new Set(['api-server', 'webserver', 'scheduler', 'flower', 'task'])

/** Reads a release's workloads and checks each one. @throws {CommandError} if the workloads cannot be listed. */
export async function readRelease(
  hub: OpenHub,
  kubectl: Kubectl,
  endpoint: AirflowEndpoint,
  options: ReleaseOptions,
  stored: StoredOption,
): Promise<DeployedRelease> {
  const { name: usual, namespace } = resolveReleaseName(hub, options)
  const all = readersOf(accessOf(hub.hub, hub.target)).map((role) => settingsOfRole(hub, role, endpoint))
  const ofTeams = all.flatMap(({ role: { purpose, login } }) =>
    purpose.kind === 'team' && login ? serviceAccountsOf(login) : [],
  )
  const roles = { all, home: namespace, stored }
  const found: AirflowWorkload[] = []
  const readHere = dataReader(kubectl, namespace)
  for (const where of new Set([
    namespace,
    ...ofTeams.map((one) => one.namespace).filter((one) => !one.includes('*')),
  ])) {
    const read = where === namespace ? readHere : dataReader(kubectl, where)
    found.push(...(await airflowWorkloads((await readWorkloads(kubectl, where)).reveal(), where, read)))
  }
  const isHere = ({ account }: AirflowWorkload): boolean => account.namespace === namespace
  const recognised = found.filter((one) => isHere(one) && one.component !== UNKNOWN)
  const releases = [...new Set(recognised.flatMap(({ release }) => release ?? []))]
  const name = options.release ?? (releases.length === 1 ? releases[0] : undefined) ?? usual
  const others = releases.filter((one) => one !== name)
  const own = found
    // A team's workers may be deployed outside the release.
    .filter((one) => (isHere(one) && !others.some((other) => other === one.release)) || teamOfAccount(one, roles))
    // Flower reads only Airflow's own options.
    .filter(({ component }) => component !== 'flower' || hub.hub.airflow.options.size > 0)
  const workloads = await Promise.all(own.map((one) => check(hub, one, roles)))
  const release = { name, namespace, workloads, others }
  const scheduler = workloads.find(({ component }) => component === 'scheduler')
  if (scheduler === undefined) return { ...release, executor: '', localSettings: '' }
  const withProblem = (problem: ReleaseProblem): CheckedWorkload[] =>
    workloads.map((one) => (one === scheduler ? { ...one, problems: [...one.problems, problem] } : one))
  try {
    const executor = await executorOfScheduler(scheduler)
    const file = await scheduler.main.file('/opt/airflow/config/airflow_local_settings.py')
    const known = { ...release, executor, localSettings: file.kind === 'text' ? file.text : '' }
    if (!executor.includes('Kubernetes')) return known
    const tasks = await taskPodsOf(scheduler, readHere)
    return { ...known, workloads: tasks ? [...workloads, await check(hub, tasks, roles)] : withProblem(NO_TEMPLATE) }
  } catch (error) {
    return { ...release, executor: '', localSettings: '', workloads: withProblem(unchecked(error)) }
  }
}

const NO_TEMPLATE: ReleaseProblem = {
  severity: 'unchecked',
  text: "could not read the scheduler's pod_template_file, so task pods were not checked",
  hint: 'mount the template from a ConfigMap, as the official chart does',
}

async function check(hub: OpenHub, workload: AirflowWorkload, roles: Roles): Promise<CheckedWorkload> {
  const { all } = roles
  let wanted = wantedRole(hub, workload, undefined, roles)
  const hidden: OverriddenOptionProblem = (option, given) => hiddenOption(workload, option, given, roles.stored)
  const problems: ReleaseProblem[] = []
  try {
    wanted = wantedRole(hub, workload, await namedRole(workload.main, all), roles)
    problems.push(...(await settingsProblems(workload.main, wanted, all, hidden)))
    const hasError = problems.some(({ severity }) => severity === 'error')
    for (const init of !hasError && hub.hub.airflow.options.size > 0 ? workload.inits : [])
      problems.push(...(await checkInit(workload, init, { wanted, all, hidden })))
    problems.push(...(await workload.startProblems()))
    problems.push(...exposedVariables(hub.hub, wanted.role, await workload.main.variableNames()))
  } catch (error) {
    problems.push(unchecked(error))
  }
  const update = updateHint(workload, wanted.role)
  const advised = problems.map((one): ReleaseProblem => {
    if (one === NO_SETTINGS && workload.component === UNKNOWN)
      return {
        severity: 'unchecked',
        text: "cannot tell whether this container runs Airflow. It has Airflow's image or environment variables, but an unrecognised command and none of Plenum's settings",
        hint: ifNotAirflow(update, workload.main),
      }
    return one.hint === UPGRADE ? { ...one, hint: update } : one
  })
  return { ...workload, role: wanted.role, problems: advised }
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
    return (await initProblems(view, named, all, hidden)).map((one) => ({ ...one, text: `${its}: ${one.text}` }))
  const [text, hint] = [
    `${its} cannot log in to Vault to read Airflow's options`,
    initHint(workload, view, wanted.role),
  ]
  return isKnown
    ? [{ severity: 'error', text, hint }]
    : [
        {
          severity: 'warning',
          text: `${text} (a problem only if this container runs Airflow)`,
          hint: ifNotAirflow(hint, view),
        },
      ]
}

/**
 * Returns the role that a workload should use. To identify the workload's team, tries its queue first, then its
 * settings, then its service account.
 */
function wantedRole(
  hub: OpenHub,
  workload: AirflowWorkload,
  named: RoleSettings | undefined,
  roles: Roles,
): RoleSettings {
  const { all } = roles
  const ofQueue = all.find(
    ({ role: { purpose } }) =>
      purpose.kind === 'team' && workload.queues.includes(vaultNameOf(hub.hub, purpose.project)),
  )
  const team = ofQueue ?? (named?.role.purpose.kind === 'team' ? named : teamOfAccount(workload, roles))
  // During a migration (`teams: moving`), a workload may still use the `airflow` role, which reads every team's
  // entries.
  if (named?.role.purpose.kind === 'airflow') return named
  if (team !== undefined && !CENTRAL.has(workload.component)) return team
  const central = all.find(({ role }) => role.name === centralPodRole(hub).name)
  if (central === undefined) throw new Error("the role for non-team pods is missing from the list of Airflow's roles")
  return central
}

/**
 * Returns the team role that accepts the workload's service account.
 *
 * In the release's namespace (`home`), only an exact account name counts as a match. A wildcard pattern could also
 * match non-team workloads in that namespace, such as the scheduler.
 */
function teamOfAccount({ account }: AirflowWorkload, { all, home }: Roles): RoleSettings | undefined {
  return all.find(
    ({ role: { purpose, login } }) =>
      purpose.kind === 'team' &&
      login !== undefined &&
      admitsAccount(login, account) &&
      serviceAccountsOf(login).some(({ name }) => name === account.name || account.namespace !== home),
  )
}

function dataReader(kubectl: Kubectl, namespace: string): ReadData {
  const read = new Map<string, ReturnType<ReadData>>()
  return (kind, name) => {
    const data = read.get(`${kind}/${name}`) ?? findData(kubectl, namespace, kind, name)
    read.set(`${kind}/${name}`, data)
    return data
  }
}

function unchecked(error: unknown): ReleaseProblem {
  if (!(error instanceof AirflowDatabaseError || (error instanceof CommandError && error.code === 'kubectl-failed')))
    throw error
  const hint =
    error instanceof CommandError
      ? 'you need permission to read the ConfigMaps and Secrets that the pods refer to'
      : undefined
  return { severity: 'unchecked', text: `could not check the workload's settings: ${error.message}`, hint }
}
