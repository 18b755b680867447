/** Renders a pod setup as chart values, a patch for plain manifests, or a `pod_override`. Pure. */
import { envItems } from '../../airflow/index.ts'
import type { Json } from '../../base/sensitive/index.ts'
import { withValue } from '../../hub/value.ts'
import { AGENT_VOLUME } from './agent-sidecar.ts'
import type { Release } from './chart.ts'
import { chartChanges } from './chart-values.ts'
import { kubernetesYaml } from './kubernetes-yaml.ts'
import { CA_ANNOTATION, CA_FROM_ANNOTATION, commonFolder, type PodSetup, teamFolder } from './pod-setup.ts'
import type { RoutedTeam } from './team-policy.ts'
import { compactValues, HEADING } from './values-layout.ts'

export function renderChartValues(setup: PodSetup, release: Release): string {
  const values = chartChanges(setup, release).reduce<Json>((all, { keys, value }) => withValue(all, keys, value), {})
  return `# Values for Airflow's official chart. Helm replaces a list as a whole, so merge these into your own file.\n${HEADING}\n${compactValues(kubernetesYaml(values), [])}`
}

export interface PatchTarget {
  readonly containers: readonly string[]
  readonly initContainers: readonly string[]
  /** The service account to set. If undefined, the workload keeps its current account. */
  readonly account: string | undefined
}

/** Renders a strategic merge patch for a Deployment or StatefulSet. */
export function renderPatch(setup: PodSetup, { containers, initContainers, account }: PatchTarget): string {
  const { volumes, mounts } = commonFolder(setup, CA_FROM_ANNOTATION)
  const { settings, sidecar } = setup.central
  const withAgent = settings.map(
    (one) => sidecar?.settings.find(({ section, key }) => section === one.section && key === one.key) ?? one,
  )
  const container = (name: string, own = settings): Json => ({
    name,
    env: envItems(own),
    ...some('volumeMounts', mounts),
  })
  const spec = {
    ...(account === undefined ? {} : { serviceAccountName: account }),
    ...some('initContainers', [
      ...initContainers.map((name) => container(name)),
      ...(sidecar ? [sidecar.container] : []),
    ]),
    containers: containers.map((name) => container(name, withAgent)),
    ...some('volumes', sidecar ? [...volumes, AGENT_VOLUME] : volumes),
  }
  const metadata = setup.ca === undefined ? {} : { metadata: { annotations: { [CA_ANNOTATION]: `${setup.ca}\n` } } }
  return `# To use: kubectl patch deployment NAME --patch-file THIS_FILE\n${kubernetesYaml({ spec: { template: { ...metadata, spec } } })}`
}

/**
 * Returns `{ [key]: items }`, or nothing if `items` is empty, because a patch treats an empty list differently from an
 * omitted one.
 */
function some(key: string, items: readonly Json[]): Record<string, Json> {
  return items.length === 0 ? {} : { [key]: items }
}

/**
 * Renders the Python `executor_config` for a KubernetesExecutor task. The chart's pod template already provides the
 * token and the CA.
 */
export function renderPodOverride(team: RoutedTeam): string {
  const text = (value: string): string => JSON.stringify(value)
  const [mount] = teamFolder(team).mounts
  // The pod template is unknown and may set a `[workers]` backend, so override that one too.
  const env = envItems(team.settings.filter(({ key }) => /^(?:secrets_backend|backend_kwargs)/.test(key)))
  const secret = `k8s.V1SecretVolumeSource(secret_name=${text(team.secret ?? '')})`
  return [
    'from kubernetes.client import models as k8s',
    '',
    'executor_config = {',
    '    "pod_override": k8s.V1Pod(',
    '        spec=k8s.V1PodSpec(',
    `            service_account_name=${text(team.account)},`,
    ...(mount === undefined ? [] : [`            volumes=[k8s.V1Volume(name=${text(mount.name)}, secret=${secret})],`]),
    '            containers=[',
    '                k8s.V1Container(',
    '                    name="base",',
    '                    env=[',
    ...env.map(({ name, value }) => `                        k8s.V1EnvVar(name=${text(name)}, value=${text(value)}),`),
    '                    ],',
    ...(mount === undefined
      ? []
      : [
          `                    volume_mounts=[k8s.V1VolumeMount(name=${text(mount.name)}, mount_path=${text(mount.mountPath)}, read_only=True)],`,
        ]),
    '                )',
    '            ],',
    '        )',
    '    )',
    '}',
    '',
  ].join('\n')
}
