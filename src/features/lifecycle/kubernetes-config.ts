/** The formats of `plenum airflow config` for Kubernetes: chart values, a patch for manifests, and a `pod_override`. */
import type { AirflowSetting } from '../../airflow/index.ts'
import { wrongCall } from '../../base/findings/failure.ts'
import type { AirflowEndpoint } from '../../core/credentials/airflow-files.ts'
import { whyNoSidecar } from '../../core/kubernetes/agent-sidecar.ts'
import { hiddenOptions, SWITCHES, variableOfOption } from '../../core/kubernetes/chart.ts'
import { routed } from '../../core/kubernetes/chart-values.ts'
import { type HubPods, podsOf } from '../../core/kubernetes/hub-pods.ts'
import { secretCommands, writeSecretFolders } from '../../core/kubernetes/pod-secrets.ts'
import { placeOfRelease, type ReleaseOptions, unadmittedAccounts } from '../../core/kubernetes/release.ts'
import { renderChartValues, renderPatch, renderPodOverride } from '../../core/kubernetes/render.ts'
import { SHARED_ONLY } from '../../core/kubernetes/team-policy.ts'
import { isLoopback } from '../../core/runtime/endpoint.ts'
import { type Observer, warn } from '../../core/runtime/observer.ts'
import { callFor, type OpenHub } from '../../core/runtime/open-hub.ts'
import { type HubRole, serviceAccountsOf, shortRoleName } from '../../hub/index.ts'

export const KUBERNETES_FORMATS = ['helm', 'patch', 'pod-override'] as const
export type KubernetesFormat = (typeof KUBERNETES_FORMATS)[number]

export interface KubernetesConfigOptions extends ReleaseOptions {
  readonly project?: string | undefined
  /** For `helm`: the chart's `executor`. Default: CeleryExecutor. */
  readonly executor?: string | undefined
  /** For `patch`. Default: one container, `airflow`. */
  readonly container?: readonly string[] | undefined
  readonly initContainer?: readonly string[] | undefined
  readonly observer: Observer
}

export interface KubernetesConfig {
  readonly text: string
  readonly settings: readonly AirflowSetting[]
  readonly notes: readonly string[]
  readonly roles?: readonly HubRole[]
}

/** `role` is the one that the flags chose, and `more` what its process needs besides the backend. */
export function configureForKubernetes(
  hub: OpenHub,
  format: KubernetesFormat,
  { role, more, endpoint }: { role: HubRole; more: readonly AirflowSetting[]; endpoint: AirflowEndpoint },
  options: KubernetesConfigOptions,
): KubernetesConfig {
  const { project, observer } = options
  if (format === 'helm' && project !== undefined)
    throw wrongCall("the chart's values cover all teams", 'leave out --project')
  if (format === 'pod-override' && project === undefined)
    throw wrongCall(
      "a pod_override gives a task its team's role",
      'name the team with --project. Without teams, `plenum airflow config helm` covers the pods of tasks too',
    )
  const address = endpoint.airflowAddress ?? endpoint.address
  if (isLoopback(address)) warn(observer, `pods do not reach ${address}`, 'set airflow_address in plenum.yaml')
  const pods = podsOf(hub, endpoint, format === 'patch' ? role : undefined)
  const noAgent = format === 'pod-override' ? undefined : whyNoSidecar(hub, pods.roles)
  if (noAgent !== undefined) warn(observer, noAgent.text, noAgent.hint)
  const { name, namespace } = placeOfRelease(hub, options)
  const lacking = writeSecretFolders(hub, pods, endpoint).map(shortRoleName)
  if (lacking.length > 0)
    warn(
      observer,
      `this machine has no credentials of ${lacking.join(', ')}`,
      `run \`${callFor('up', hub)}\`, and then this command again`,
    )
  const commands = secretCommands(hub, pods, namespace)
  const notes =
    commands.length === 0 ? [] : [['create the Secrets, and again after each renewal:', ...commands].join('\n  ')]
  const values = options.executor === undefined ? {} : { executor: options.executor }
  const release = { name, values, airflowVersion: hub.hub.airflow.version }
  if (format === 'patch') return { ...patchOf(pods, role, more, options), notes, roles: pods.roles }
  if (format === 'pod-override') {
    const team = pods.teams.find((one) => one.project === project)
    if (team === undefined) throw wrongCall(`${project} reads only shared entries, so its tasks need no pod_override`)
    const how =
      "the pod template has to have the token and the CA, as the chart's has with `plenum airflow config helm`"
    return { text: renderPodOverride(routed(team, release)), settings: team.settings, notes: [...notes, how] }
  }
  for (const { role: own, accounts } of unadmittedAccounts(pods, release, namespace))
    warn(
      observer,
      `${shortRoleName(own)} does not admit these accounts of the release ${name} in ${namespace}: ${accounts.join(', ')}`,
      'add them in plenum.yaml, or pass the right --release and --namespace',
    )
  for (const option of hiddenOptions(hub.hub.airflow.options.keys(), values))
    warn(
      observer,
      `the chart sets ${variableOfOption(option)}, so Airflow ignores the value in Vault`,
      `once Vault has the cluster's value, set ${SWITCHES}.${variableOfOption(option)}: false. \`plenum adopt --kubectl\` compares the two`,
    )
  const ofTeams = pods.teams.length === 0 ? [] : [SHARED_ONLY, 'worker sets need version 1.19 of the chart']
  return {
    text: renderChartValues(pods, release),
    settings: pods.central.settings,
    notes: [...notes, ...ofTeams],
    roles: pods.roles,
  }
}

function patchOf(
  pods: HubPods,
  { login, purpose }: HubRole,
  more: readonly AirflowSetting[],
  { container = [], initContainer = [] }: KubernetesConfigOptions,
): Omit<KubernetesConfig, 'notes'> {
  const settings = [...pods.central.settings, ...more]
  const named = login === undefined ? [] : serviceAccountsOf(login).filter(({ name }) => !name.includes('*'))
  const text = renderPatch(
    { ...pods, central: { ...pods.central, settings } },
    {
      containers: container.length === 0 ? ['airflow'] : container,
      initContainers: initContainer,
      // The central processes differ in their accounts, and so in their rights in the cluster.
      account: purpose.kind === 'team' ? named[0]?.name : undefined,
    },
  )
  return { text, settings }
}
