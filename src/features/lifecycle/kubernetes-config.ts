/**
 * The Kubernetes formats of `plenum airflow config`: Helm chart values, a patch for manifests, and a `pod_override`.
 */
import { variableOfOption } from '../../airflow/option-variables.ts'
import type { AirflowSetting } from '../../airflow/index.ts'
import { usageError } from '../../base/findings/failure.ts'
import { airflowCredentialFiles, type AirflowEndpoint } from '../../core/credentials/airflow-files.ts'
import { whyNoSidecar } from '../../core/kubernetes/agent-sidecar.ts'
import { hiddenOptions, BUILT_IN_VARIABLES_KEY } from '../../core/kubernetes/chart.ts'
import { routed } from '../../core/kubernetes/chart-values.ts'
import { type HubPods, podsOf } from '../../core/kubernetes/hub-pods.ts'
import { podEndpoint } from '../../core/kubernetes/pod-endpoint.ts'
import { rolesWithSecret, secretCommands, writeSecretFolders } from '../../core/kubernetes/pod-secrets.ts'
import { resolveReleaseName, type ReleaseOptions, unadmittedAccounts } from '../../core/kubernetes/release.ts'
import { renderChartValues, renderPatch, renderPodOverride } from '../../core/kubernetes/render.ts'
import { SHARED_ONLY } from '../../core/kubernetes/team-policy.ts'
import { isLoopback } from '../../core/runtime/endpoint.ts'
import { type Observer, warn } from '../../core/runtime/observer.ts'
import { type OpenHub } from '../../core/runtime/open-hub.ts'
import { type HubRole, serviceAccountsOf, shortRoleName } from '../../hub/index.ts'
import { plenum } from '../../base/findings/command-line.ts'

export const KUBERNETES_FORMATS = ['helm', 'patch', 'pod-override'] as const
export type KubernetesFormat = (typeof KUBERNETES_FORMATS)[number]

export interface KubernetesConfigOptions extends ReleaseOptions {
  readonly project?: string | undefined
  /** For `helm`: the chart's `executor`. Default: CeleryExecutor. */
  readonly executor?: string | undefined
  /** For `patch`: the containers that run Airflow. Defaults to one container named `airflow`. */
  readonly container?: readonly string[] | undefined
  readonly initContainer?: readonly string[] | undefined
  /** If true, the folders for the Kubernetes Secrets are not written. Default: false. */
  readonly dryRun?: boolean | undefined
  readonly observer: Observer
}

export interface KubernetesConfig {
  readonly text: string
  readonly settings: readonly AirflowSetting[]
  readonly notes: readonly string[]
  readonly roles?: readonly HubRole[]
  /** The folders that the Kubernetes Secrets are created from. */
  readonly folders: readonly string[]
}

/**
 * Renders the settings in a Kubernetes format. `role` is the role selected by the flags. `more` lists the settings that
 * the Airflow process needs in addition to the secrets backend.
 */
export function configureForKubernetes(
  hub: OpenHub,
  format: KubernetesFormat,
  { role, more, endpoint: own }: { role: HubRole; more: readonly AirflowSetting[]; endpoint: AirflowEndpoint },
  options: KubernetesConfigOptions,
): KubernetesConfig {
  const { project, observer } = options
  if (format === 'helm' && project !== undefined)
    throw usageError('--project cannot be used with helm, because the chart values cover all teams', 'omit --project')
  if (format === 'pod-override' && project === undefined)
    throw usageError(
      "pod-override requires --project, because it assigns a team's role to a task",
      `specify the team with --project. If the hub has no teams, ${plenum('airflow config helm')} also configures the task pods`,
    )
  const endpoint = endpointFor(hub, own, observer)
  const address = endpoint.airflowAddress ?? endpoint.address
  if (isLoopback(address)) warn(observer, `pods cannot reach ${address}`, 'set airflow_address in plenum.yaml')
  const pods = podsOf(hub, endpoint, format === 'patch' ? role : undefined)
  const noAgent = format === 'pod-override' ? undefined : whyNoSidecar(hub, pods.roles)
  if (noAgent !== undefined) warn(observer, noAgent.text, noAgent.hint)
  const { name, namespace } = resolveReleaseName(hub, options)
  const lacking = writeSecretFolders(hub, pods, endpoint, options.dryRun).map(shortRoleName)
  const folders = rolesWithSecret(pods)
    .filter((one) => !lacking.includes(shortRoleName(one)))
    .map((one) => airflowCredentialFiles(hub, one).pod)
  if (lacking.length > 0)
    warn(
      observer,
      `this machine has no credentials for these roles: ${lacking.join(', ')}`,
      `run ${plenum(`credentials renew ${lacking.join(' ')}`, hub.environment)}, then run this command again`,
    )
  const commands = secretCommands(hub, pods, namespace)
  const notes =
    commands.length === 0
      ? []
      : [['create the Secrets with these commands, and repeat them after each renewal:', ...commands].join('\n  ')]
  const values = options.executor === undefined ? {} : { executor: options.executor }
  const release = { name, values, airflowVersion: hub.hub.airflow.version }
  if (format === 'patch') return { ...patchOf(pods, role, more, options), notes, folders, roles: pods.roles }
  if (format === 'pod-override') {
    const team = pods.teams.find((one) => one.project === project)
    if (team === undefined)
      throw usageError(`project ${project} reads only shared entries, so its tasks need no pod_override`)
    const how = `the pod template must provide the token and the CA certificate; ${plenum('airflow config helm')} adds both to the chart's template`
    return { text: renderPodOverride(routed(team, release)), settings: team.settings, notes: [...notes, how], folders }
  }
  for (const { role: own, accounts } of unadmittedAccounts(pods, release, namespace))
    warn(
      observer,
      `these service accounts are not allowed to log in as role ${shortRoleName(own)}: ${accounts.join(', ')} (release ${name}, namespace ${namespace})`,
      'add the accounts in plenum.yaml, or pass the correct --release and --namespace',
    )
  for (const option of hiddenOptions(hub.hub.airflow.options.keys(), values))
    warn(
      observer,
      `the chart sets ${variableOfOption(option)}, so Airflow ignores the value in Vault`,
      `run ${plenum('adopt --kubectl')} to compare the values in Vault and in the cluster. Once they match, set \`${BUILT_IN_VARIABLES_KEY}.${variableOfOption(option)}: false\` in the Helm values`,
    )
  const ofTeams = pods.teams.length === 0 ? [] : [SHARED_ONLY, 'worker sets need version 1.19 of the chart']
  return {
    text: renderChartValues(pods, release),
    settings: pods.central.settings,
    notes: [...notes, ...ofTeams],
    folders,
    roles: pods.roles,
  }
}

/**
 * plenum.yaml wins over the shell. The shell still supplies what plenum.yaml lacks, with a warning, because existing
 * scripts would otherwise generate pods that cannot connect.
 */
function endpointFor(hub: OpenHub, own: AirflowEndpoint, observer: Observer): AirflowEndpoint {
  const declared = podEndpoint(hub, own)
  const { caCert, skipVerify, clientCert, clientKey } = own.connection
  const lacks = {
    ca_cert: declared.connection.caCert === undefined && (caCert !== undefined || skipVerify === true),
    client_cert: declared.connection.clientCert === undefined && clientCert !== undefined,
    namespace: hub.target.kind === 'remote' && hub.target.namespace !== declared.namespace,
  }
  const keys = Object.entries(lacks).flatMap(([key, isLacking]) => (isLacking ? key : []))
  if (keys.length > 0)
    warn(
      observer,
      'these settings depend on VAULT_* variables in your shell',
      `set ${keys.join(' and ')} under environments.${hub.environment}.vault in plenum.yaml`,
    )
  const ofShell = { ...(lacks.ca_cert && { caCert, skipVerify }), ...(lacks.client_cert && { clientCert, clientKey }) }
  return { ...declared, connection: { ...declared.connection, ...ofShell } }
}

function patchOf(
  pods: HubPods,
  { login, purpose }: HubRole,
  more: readonly AirflowSetting[],
  { container = [], initContainer = [] }: KubernetesConfigOptions,
): Omit<KubernetesConfig, 'notes' | 'folders'> {
  const settings = [...pods.central.settings, ...more]
  const named = login === undefined ? [] : serviceAccountsOf(login).filter(({ name }) => !name.includes('*'))
  const text = renderPatch(
    { ...pods, central: { ...pods.central, settings } },
    {
      containers: container.length === 0 ? ['airflow'] : container,
      initContainers: initContainer,
      // Override the service account only for a team's process. The scheduler, the API server and other shared
      // processes keep their existing accounts, because each needs different Kubernetes permissions.
      account: purpose.kind === 'team' ? named[0]?.name : undefined,
    },
  )
  return { text, settings }
}
