/** Compares the workloads and service accounts of a release with the hub's roles. Pure. */
import { shellQuote } from '../../airflow/index.ts'
import { admitsAccount, type Hub, type HubRole, type ServiceAccount, serviceAccountsOf } from '../../hub/index.ts'
import { accountName } from './account-tokens.ts'
import { UNKNOWN } from './airflow-processes.ts'
import type { TeamPods } from './pod-setup.ts'
import type { CheckedWorkload, DeployedRelease } from './read-release.ts'
import { type ReleaseFinding, upgradeHint } from './release-findings.ts'
import { type Route, routesIn, SHARED_ONLY, teamEnv } from './team-policy.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface ReleaseFacts {
  readonly hub: Pick<Hub, 'teams' | 'airflow' | 'entries'>
  readonly release: DeployedRelease
  /** The roles to check. */
  readonly roles: readonly HubRole[]
  /** The projects that need their own workers. */
  readonly teams: readonly string[]
  /** The settings that the task policy gives each team's pods. Used only with KubernetesExecutor. */
  readonly podTeams: readonly TeamPods[]
  /** The service accounts that exist in the namespaces returned by `namespacesOf`. */
  readonly accounts: readonly ServiceAccount[]
}

/** A login that Vault must reject, because the service account does not belong to the role's team alone. */
export interface ForbiddenLogin {
  readonly account: ServiceAccount
  readonly role: HubRole
}

export function namespacesOf({ release, roles }: Pick<ReleaseFacts, 'release' | 'roles'>): string[] {
  const named = roles.flatMap(accountsNamedBy).map(({ namespace }) => namespace)
  return [...new Set([release.namespace, ...named.filter((one) => !one.includes('*'))])]
}

export function checkReleaseFacts(facts: ReleaseFacts): ReleaseFinding[] {
  const { name, namespace, workloads, others } = facts.release
  if (workloads.length === 0) {
    const hint =
      others.length > 0
        ? `pass --release with one of: ${others.join(', ')}`
        : 'install the release, or pass --namespace or --kube-context'
    return [
      {
        severity: 'error',
        kind: 'release',
        name,
        message: `no Airflow workloads found in namespace ${namespace}`,
        hint,
      },
    ]
  }
  return [...unrecognised(facts), ...workloadFindings(facts), ...roleFindings(facts), ...teamFindings(facts)]
}

function* unrecognised({ release, roles }: ReleaseFacts): Generator<ReleaseFinding> {
  if (roles.every(({ purpose }) => purpose.kind === 'team')) return
  const lacks = (wanted: string): boolean => !release.workloads.some(({ component }) => component === wanted)
  const finding = (component: string, message: string): ReleaseFinding => ({
    severity: 'unchecked',
    kind: 'release',
    name: release.name,
    message,
    hint: `add labels to workloads that use a custom start script, for example \`tier: airflow\` and \`component: ${component}\``,
  })
  if (lacks('scheduler'))
    yield finding('scheduler', 'no scheduler was recognised, so other workloads may have been missed too')
  if (release.executor.includes('Celery') && lacks('worker'))
    yield finding('worker', 'the release uses CeleryExecutor, but no worker was recognised')
}

function* workloadFindings(facts: ReleaseFacts): Generator<ReleaseFinding> {
  for (const { name, account, role, problems, hasOldPods } of checkedWorkloads(facts)) {
    const own = { kind: 'workload', name } as const
    yield* problems.map((problem) => ({ ...own, ...problem }))
    if (hasOldPods)
      yield {
        ...own,
        severity: 'unchecked',
        message: 'pods of an older revision are still running, and their role was not checked',
        hint: 'wait for the rollout to finish, or run `kubectl rollout status` to see why it is stuck',
      }
    if (accountsNamedBy(role).length === 0) continue
    if (!admits(role, account))
      yield {
        ...own,
        severity: 'error',
        message: `role ${role.name} does not accept the workload's service account ${accountName(account)}`,
        hint: addAccount(),
      }
    else if (!exists(account, facts))
      yield {
        ...own,
        severity: 'error',
        message: `service account ${accountName(account)} does not exist`,
        hint: 'create the service account: the pods cannot start without it',
      }
  }
}

export const addAccount = (): string =>
  `add the service account to plenum.yaml and run ${plenum('apply')}, or give the workload an account that the role accepts`

function* roleFindings(facts: ReleaseFacts): Generator<ReleaseFinding> {
  for (const role of facts.roles) {
    const isFound = ({ namespace, name }: ServiceAccount): boolean =>
      `${namespace}${name}`.includes('*') || exists({ namespace, name }, facts)
    const absent = accountsNamedBy(role).filter((one) => !isFound(one))
    if (absent.length > 0)
      yield {
        severity: 'warning',
        kind: 'role',
        name: role.name,
        message: `the role lists service accounts that do not exist: ${absent.map(accountName).join(', ')}`,
        hint: 'remove the accounts from plenum.yaml, or upgrade the release if it should create them',
      }
  }
}

/** No workload uses the accounts of the teams' task pods, so `workloadFindings` does not see them. */
function* taskAccountFindings(role: HubRole, project: string, facts: ReleaseFacts): Generator<ReleaseFinding> {
  const { executor, localSettings, launching } = facts.release
  const [name, namespace] = [routeOf(project, localSettings)?.account, launching?.namespace]
  if (!executor.includes('Kubernetes') || !name || !namespace || !namespacesOf(facts).includes(namespace)) return
  if (exists({ namespace, name }, facts)) return
  yield {
    severity: 'error',
    kind: 'role',
    name: role.name,
    message: `the team's task pods cannot start, because service account ${namespace}/${name} does not exist`,
    hint: `the chart creates it from workers.celery.sets since version 1.19. If yours does not, run \`kubectl -n ${namespace} create serviceaccount ${shellQuote(name)}\``,
  }
}

function routeOf(project: string, localSettings: string): Route | undefined {
  return routesIn(localSettings).find(({ team }) => team === project.replaceAll('-', '_'))
}

function* teamFindings(facts: ReleaseFacts): Generator<ReleaseFinding> {
  const { hub, roles, teams, release } = facts
  if (hub.teams !== 'apart') return
  const { workloads } = release
  for (const role of roles) {
    const { purpose, name } = role
    if (purpose.kind !== 'team') continue
    const own = workloads.filter((one) => one.role.name === name)
    const problem = teams.includes(purpose.project) ? missingWorkers(role, purpose.project, own, facts) : undefined
    const hint = workloads.some(({ isOfChart }) => isOfChart)
      ? upgradeHint()
      : `run ${plenum(`airflow config patch --project ${purpose.project}`)} to print the team's worker settings. For a task's pod, replace \`patch\` with \`pod-override\``
    if (problem !== undefined) yield { ...problem, kind: 'role', name, hint }
    yield* taskAccountFindings(role, purpose.project, facts)
    for (const central of roles.filter((one) => one.purpose.kind === 'shared'))
      for (const { account } of own.filter((one) => admits(central, one.account)))
        yield {
          severity: 'warning',
          kind: 'account',
          name: accountName(account),
          message: `this service account belongs to team ${purpose.project}, but role ${central.name} also accepts it`,
          hint: 'the role can read only shared entries. To stop it from accepting this account, replace the pattern in airflow_auth with the names of the non-team service accounts',
        }
  }
  const shared = workloads.filter(({ role }) => role.purpose.kind === 'shared')
  for (const { name } of teams.length === 0 ? [] : shared.filter(({ component }) => component === 'triggerer'))
    yield {
      severity: 'warning',
      kind: 'workload',
      name,
      message: 'the triggerer can read only shared entries',
      hint: SHARED_ONLY,
    }
}

function missingWorkers(
  role: HubRole,
  project: string,
  own: readonly CheckedWorkload[],
  { release, podTeams }: ReleaseFacts,
): Pick<ReleaseFinding, 'severity' | 'message'> | undefined {
  const { executor, localSettings } = release
  if (executor.includes('Kubernetes')) {
    const team = podTeams.find((one) => one.project === project)
    if (team && teamEnv(team).every(({ value }) => localSettings.includes(JSON.stringify(value)))) return undefined
    return localSettings.includes('PLENUM_TEAMS')
      ? {
          severity: 'error',
          message: "the task policy in airflow_local_settings.py does not have this role's current settings",
        }
      : {
          severity: 'warning',
          message: 'only tasks with a pod_override use this role, and those tasks were not checked',
        }
  }
  const workers = own.filter(({ component }) => component === 'worker')
  const queue = routeOf(project, localSettings)?.queue
  if (queue === undefined && localSettings.includes('PLENUM_TEAMS'))
    return { severity: 'error', message: 'the task policy in airflow_local_settings.py does not include this team' }
  if (queue !== undefined && workers.length > 0 && !workers.some(({ queues }) => queues.includes(queue)))
    return {
      severity: 'error',
      message: `the team's tasks go to queue ${queue}, but none of the team's workers listens on that queue`,
    }
  if (workers.length > 0) return undefined
  // A role without service accounts, such as an AppRole role, may be used by workers outside this cluster. Finding no
  // worker here is then only a warning.
  const severity = accountsNamedBy(role).length === 0 ? 'warning' : 'error'
  return {
    severity,
    message: "no worker in the release uses this role, so the team's tasks cannot read their entries in this cluster",
  }
}

/**
 * Returns the logins to try against Vault. Checking plenum.yaml is not enough, because someone may have changed a role
 * in Vault.
 */
export function forbiddenLogins(facts: ReleaseFacts): ForbiddenLogin[] {
  if (facts.hub.teams !== 'apart') return []
  const users = new Map<string, { account: ServiceAccount; roles: HubRole[] }>()
  for (const { account, role } of facts.release.workloads.filter((one) => exists(one.account, facts))) {
    const { roles = [] } = users.get(accountName(account)) ?? {}
    users.set(accountName(account), { account, roles: [...roles, role] })
  }
  // Also include team service accounts that no workload uses, such as the accounts of task pods.
  for (const role of facts.roles.filter(({ purpose }) => purpose.kind === 'team'))
    for (const account of accountsNamedBy(role).filter((one) => exists(one, facts) && !users.has(accountName(one))))
      users.set(accountName(account), { account, roles: [role] })
  return [...users.values()].flatMap(({ account, roles: own }) =>
    facts.roles
      .filter((role) => role.purpose.kind === 'team' && accountsNamedBy(role).length > 0)
      .filter((role) => own.some(({ name }) => name !== role.name))
      .map((role) => ({ account, role })),
  )
}

/** Returns the service accounts that DAG code runs under. */
export function accountsOfDagCode(facts: ReleaseFacts): ServiceAccount[] {
  const { workloads, executor } = facts.release
  const schedulerRunsDags =
    executor.includes('Local') || !workloads.some(({ component }) => component === 'dag-processor')
  const running = ['worker', 'task', 'triggerer', 'dag-processor', UNKNOWN, ...(schedulerRunsDags ? ['scheduler'] : [])]
  const accounts = [
    ...workloads.flatMap(({ component, account }) => (running.includes(component) ? account : [])),
    ...facts.roles.flatMap((role) => (role.purpose.kind === 'team' ? accountsNamedBy(role) : [])),
  ]
  return [...new Map(accounts.filter((one) => exists(one, facts)).map((one) => [accountName(one), one])).values()]
}

export function checkedWorkloads({ release, roles }: ReleaseFacts): CheckedWorkload[] {
  return release.workloads.filter(({ role }) => roles.some(({ name }) => name === role.name))
}

function accountsNamedBy({ login }: HubRole): ServiceAccount[] {
  return login === undefined ? [] : serviceAccountsOf(login)
}

function admits({ login }: HubRole, account: ServiceAccount): boolean {
  return login !== undefined && admitsAccount(login, account)
}

function exists(account: ServiceAccount, { accounts }: ReleaseFacts): boolean {
  return accounts.some((one) => isSame(one, account))
}

function isSame(a: ServiceAccount, b: ServiceAccount): boolean {
  return a.name === b.name && a.namespace === b.namespace
}
