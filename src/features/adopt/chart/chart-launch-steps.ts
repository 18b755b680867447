/** Notes about tasks that launch pods, which the chart does not allow the teams' new service accounts to do. Pure. */
import { shellQuote } from '../../../airflow/index.ts'
import { accountOf, executorOf, type Release, taskPodAccount, textAt } from '../../../core/kubernetes/chart.ts'
import { LOCAL_SETTINGS, routed } from '../../../core/kubernetes/chart-values.ts'
import type { HubPods } from '../../../core/kubernetes/hub-pods.ts'
import {
  grantCommand,
  mergeNeeds,
  placesOf,
  separateNamespace,
  withoutPodLaunching,
} from '../../../core/kubernetes/launch-advice.ts'
import { executorNeed, launchNeeds, type Need } from '../../../core/kubernetes/launch-needs.ts'
import { routesIn } from '../../../core/kubernetes/team-policy.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { valueAt } from '../../../hub/value.ts'
import { type Code, defersByDefault } from '../../../core/kubernetes/chart-sharing.ts'
import type { Item } from '../model/step.ts'

export interface WiredTeams {
  readonly hub: OpenHub
  readonly pods: HubPods
  readonly release: Release
  readonly facts: { readonly namespace: string }
  readonly code: Code
}

export function* launchSteps({ hub, pods, release, facts: { namespace }, code }: WiredTeams): Generator<Item> {
  if (pods.teams.length === 0) return
  const { values } = release
  const executor = executorOf(values)
  const teams = pods.teams.map((team) => routed(team, release))
  const runners = {
    executor,
    routes: routesIn(textAt(values, [LOCAL_SETTINGS]) ?? ''),
    dagFolder: code.dagFolder,
    defersByDefault: defersByDefault(code),
    workers: [
      { account: { namespace, name: accountOf('workers', release) }, queues: [] },
      ...teams.map(({ account, queue }) => ({ account: { namespace, name: account }, queues: [queue] })),
    ],
    taskPod: { namespace, name: taskPodAccount(release) },
    triggerer: { namespace, name: accountOf('triggerer', release) },
  }
  const { needs, doubts } = launchNeeds(code.launches, runners, hub.hub)
  const isOfTeam = (need: Need): boolean => teams.some(({ account }) => account === need.account.name)
  for (const need of mergeNeeds(needs.filter(isOfTeam))) {
    const text = `Before the upgrade, allow ${need.account.name} to ${need.purpose.replace('-', ' ')}, unless you already have. The chart does not, so these tasks would fail: ${need.by}`
    const apart = separateNamespace(need, needs)
    const choice = `${text}. To keep teams isolated, ${apart.text} and run the first command. Or accept that these DAGs can obtain any team's token, and run the second`
    yield need.namespace === namespace
      ? note(choice, apart.command, grantCommand(need))
      : note(text, grantCommand(need))
  }
  if (doubts.length > 0)
    yield note(
      `Before the upgrade, check these tasks, whose needs could not be read from the code: ${placesOf(doubts)}. If a team's task launches pods in this cluster, its new service account needs the permissions that ${accountOf('workers', release)} has`,
    )
  if (
    !executor.includes('Celery') &&
    typeof valueAt(values, ['workers', 'kubernetes', 'serviceAccount', 'create']) === 'boolean'
  )
    yield note(
      "Because workers.kubernetes.serviceAccount.create is set, chart 1.22 and later may not create the teams' service accounts. If `helm template` does not list them, create them before the upgrade",
      ...teams.map(({ account }) => `kubectl -n ${namespace} create serviceaccount ${shellQuote(account)}`),
    )
  if (valueAt(values, ['allowPodLaunching']) === false) return
  const scheduler = { namespace, name: accountOf('scheduler', release) }
  const target = /^[a-z\d-]+$/.exec(textAt(values, ['config', 'kubernetes_executor', 'namespace']) ?? '')?.[0]
  const { text, commands } = withoutPodLaunching(
    {
      needs: [
        ...(executor.includes('Kubernetes') ? [executorNeed(scheduler, target ?? namespace)] : []),
        ...needs.filter((need) => !isOfTeam(need)),
      ],
      doubts,
    },
    executor.includes('Kubernetes') && valueAt(values, ['multiNamespaceMode']) === true,
  )
  yield note(
    `The default workers and the triggerer can create pods, including pods that use a team's service account. ${text}`,
    ...commands,
  )
}

function note(text: string, ...commands: string[]): Item {
  return ['notes', 'deployment', text, ...commands]
}
