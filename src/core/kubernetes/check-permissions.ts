/** Checks the Kubernetes permissions that a release's accounts need, and those that break team isolation. */
import { groupBy } from '../../base/collections/groups.ts'
import { CommandError } from '../../base/findings/failure.ts'
import type { ServiceAccount } from '../../hub/index.ts'
import type { Launch } from '../../sources/dags/index.ts'
import { missingPermissions, riskyPermissions } from './account-permissions.ts'
import { accountName } from './account-tokens.ts'
import { accountsOfDagCode, namespacesOf, type ReleaseFacts } from './check-release.ts'
import type { Kubectl } from './kubectl.ts'
import {
  grantCommand,
  isLaunch,
  mergeNeeds,
  placesOf,
  separateNamespace,
  withoutPodLaunching,
} from './launch-advice.ts'
import { executorNeed, launchNeeds, type Need, type Needs } from './launch-needs.ts'
import type { ReleaseFinding } from './release-findings.ts'
import { routesIn } from './team-policy.ts'

/** `launches` is undefined if the project has no DAG code. */
export async function permissionFindings(
  facts: ReleaseFacts,
  launches: readonly Launch[] | undefined,
  kubectl: Kubectl,
): Promise<ReleaseFinding[]> {
  const isApart = facts.hub.teams === 'apart'
  const notChecked = (text: string, hint: string): ReleaseFinding => ({
    severity: 'warning',
    kind: 'release',
    name: facts.release.name,
    message: `not checked: ${text}`,
    hint,
  })
  const all = needsOfRelease(facts, launches ?? [])
  const findings = [...groupBy(all.doubts, ({ why }) => why)].map(([why, group]) =>
    notChecked(`the Kubernetes permissions for ${placesOf(group)}, because ${why}`, BY_HAND),
  )
  if (isApart && launches === undefined)
    findings.push(notChecked("whether the teams' tasks launch pods, because the project has no DAG code", BY_HAND))
  const needs = mergeNeeds(all.needs).filter((need) => isSelected(need, facts))
  const guarded = isApart ? namespacesOf(facts) : []
  for (const namespace of new Set([...guarded, ...needs.map((need) => need.namespace)])) {
    try {
      const here = needs.filter((need) => need.namespace === namespace)
      for (const need of await missingPermissions(kubectl, here, namespace)) findings.push(unmet(need, all, facts))
      const accounts = accountsOfDagCode(facts).filter((account) => isDangerous({ account, namespace }, facts))
      // Only a warning, because a DAG author can also bypass isolation by choosing another team's queue.
      for (const { account, may } of await riskyPermissions(kubectl, accounts, namespace))
        findings.push({
          severity: 'warning',
          kind: 'account',
          name: accountName(account),
          message: `this account runs DAG code and is allowed to ${may.join(', ')} in namespace ${namespace}, which breaks team isolation`,
          hint: `this permission lets a DAG obtain any team's token or credentials. ${restriction({ account, namespace }, all, facts)}`,
        })
    } catch (error) {
      if (!(error instanceof CommandError) || error.code !== 'kubectl-failed') throw error
      const text = `the permissions of Airflow's accounts in namespace ${namespace}: ${error.message}`
      findings.push(notChecked(text, 'you need permission to create localsubjectaccessreviews'))
    }
  }
  return findings
}

const BY_HAND =
  "the chart does not let the teams' service accounts launch pods. Check an account with `kubectl auth can-i create pods -n TARGET --as system:serviceaccount:NAMESPACE:ACCOUNT`"

function needsOfRelease({ release, hub }: ReleaseFacts, launches: readonly Launch[]): Needs {
  const { workloads, executor, localSettings, launching } = release
  const accountOf = (wanted: string): ServiceAccount | undefined =>
    workloads.find(({ component }) => component === wanted)?.account
  const [scheduler, template, namespace] = [accountOf('scheduler'), accountOf('task'), launching?.namespace]
  const runners = {
    executor,
    routes: routesIn(localSettings),
    dagFolder: undefined,
    defersByDefault: launching?.defersByDefault === true,
    workers: workloads.filter(({ component }) => component === 'worker'),
    taskPod: template === undefined || namespace === undefined ? undefined : { ...template, namespace },
    triggerer: accountOf('triggerer'),
  }
  const { needs, doubts } = launchNeeds(launches, runners, hub)
  if (scheduler === undefined || !executor.includes('Kubernetes')) return { needs, doubts }
  return namespace === undefined
    ? { needs, doubts: [{ by: 'KubernetesExecutor', why: 'its cluster or namespace is unknown' }, ...doubts] }
    : { needs: [executorNeed(scheduler, namespace, launching?.deletesPods), ...needs], doubts }
}

type Grant = Pick<Need, 'account' | 'namespace'>

/** Returns the team's name as in `Route`, if the account belongs to one. */
function teamOf(account: ServiceAccount, { release }: ReleaseFacts): string | undefined {
  const purpose = release.workloads.find((one) => accountName(one.account) === accountName(account))?.role.purpose
  if (purpose?.kind === 'team') return purpose.project.replaceAll('-', '_')
  return routesIn(release.localSettings).find((route) => route.account === account.name)?.team
}

/** With `--project`, the needs of other teams are not checked. */
function isSelected({ account }: Need, facts: ReleaseFacts): boolean {
  const team = teamOf(account, facts)
  return (
    team === undefined ||
    facts.roles.some(({ purpose }) => purpose.kind === 'team' && purpose.project.replaceAll('-', '_') === team)
  )
}

/** Permissions are harmless in a namespace that no other role uses. */
function isDangerous({ account, namespace }: Grant, { hub, release, roles }: ReleaseFacts): boolean {
  const users = roles.filter((role) => namespacesOf({ release, roles: [role] }).includes(namespace))
  const isOwn = namespace === account.namespace && namespace !== release.namespace && users.length === 1
  return hub.teams === 'apart' && users.length > 0 && !isOwn
}

function unmet(need: Need, { needs }: Needs, facts: ReleaseFacts): ReleaseFinding {
  const { account, namespace, permissions, purpose, by } = need
  const grant = `run \`${grantCommand(need)}\``
  const apart = separateNamespace(need, needs)
  const hint =
    purpose === 'executor' && namespace === account.namespace
      ? `set \`allowPodLaunching: true\` in the chart, which also lets the default workers and the triggerer create pods. To allow only the scheduler, ${grant}`
      : isLaunch(need) && isDangerous(need, facts)
        ? `to keep teams isolated, ${apart.text} and run \`${apart.command}\`. Or accept that these DAGs can obtain any team's token, and ${grant}`
        : purpose === 'executor'
          ? `correct \`config.kubernetes_executor.namespace\` in the chart. If task pods do belong in ${namespace}, ${grant}`
          : grant
  return {
    severity: 'error',
    kind: 'account',
    name: accountName(account),
    message: `this account may not ${permissions.join(', ')} in namespace ${namespace} (needed by ${by})`,
    hint,
  }
}

function restriction({ account, namespace }: Grant, { needs, doubts }: Needs, facts: ReleaseFacts): string {
  const here = needs.filter((need) => need.namespace === namespace)
  const own = mergeNeeds(here.filter((need) => accountName(need.account) === accountName(account)))
  if (own.some(({ purpose }) => purpose === 'executor'))
    return 'KubernetesExecutor needs to create pods. Either accept that, or keep DAG code out of the scheduler: set `dagProcessor.enabled: true` in the chart, and use no LocalExecutor'
  const launch = own.find(isLaunch)
  if (launch !== undefined) {
    const { text, command } = separateNamespace(launch, needs)
    return `Launching is needed by ${launch.by}. Either accept that, or ${text}, run \`${command}\`, and then remove the permission here`
  }
  const general = 'Restrict it with an admission policy, or remove it if no task needs it'
  if (teamOf(account, facts) !== undefined) return general
  const { executor, launching } = facts.release
  const { text, commands } = withoutPodLaunching(
    { needs: needs.filter((need) => teamOf(need.account, facts) === undefined), doubts },
    executor.includes('Kubernetes') && (launching?.namespace === undefined || launching.isMultiNamespace),
  )
  return `${general}. ${text}${commands.length === 0 ? '' : ` \`${commands.join(' && ')}\``}`
}
