/**
 * Adds `plenum agent` to Airflow's pods. Pure.
 *
 * The agent is a native sidecar (an init container with `restartPolicy: Always`), so it does not keep a finished pod
 * running. Only the main containers use the agent, through container-level environment variables. The chart's init
 * containers start before the agent does. They therefore keep the release-wide settings and read from Vault directly,
 * as the chart's jobs do.
 */
import { AGENT_TOKEN, POD_FILES, secretsSettings } from '../../airflow/index.ts'
import type { SettingsOptions } from '../../airflow/settings.ts'
import type { Json } from '../../base/sensitive/index.ts'
import { durationMs } from '../../base/text/index.ts'
import { asPlatformLogin, type HubRole, serviceAccountsOf, shortRoleName } from '../../hub/index.ts'
import { isMapping, type Mapping, valueAt } from '../../hub/value.ts'
import type { AgentFile } from '../credentials/agent-file.ts'
import type { AirflowEndpoint } from '../credentials/airflow-files.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { executorOf, type Release, textAt, type ValueChange } from './chart.ts'
import { RESTRICTED, type Sidecar, VOLUME } from './pod-setup.ts'
import { teamEnv } from './team-policy.ts'

export const AGENT = 'plenum-agent'
const HOME = '/tmp'
/** Each pod has its own loopback interface, so all roles can use this port without an entry in `agent.ports`. */
const DEFAULT_PORT = 8100

/**
 * The agent's volume is in memory, because it contains both the agent's encrypted store and the key that decrypts it.
 */
export const AGENT_VOLUME: Json = { name: AGENT, emptyDir: { medium: 'Memory' } }

/**
 * Explains why the pods with these roles get no agent sidecar. Returns undefined if they get one, or if the environment
 * does not set `agent`.
 */
export function whyNoSidecar(
  { target, environment }: Pick<OpenHub, 'target' | 'environment'>,
  roles: readonly HubRole[],
): { text: string; hint: string } | undefined {
  if (target.agent === undefined) return undefined
  const text = 'no agent sidecar was added, so the pods read from Vault directly'
  if (roles.some(({ login }) => login === undefined || serviceAccountsOf(login).length === 0))
    return {
      text,
      hint: 'the sidecar needs service account authentication: set airflow_auth in plenum.yaml, and set team_auth for each team',
    }
  if (target.agent.image !== undefined) return undefined
  return {
    text,
    hint: `set environments.${environment}.agent.image in plenum.yaml (see docs/reference/kubernetes.md#the-container-image)`,
  }
}

/**
 * Returns the sidecar for a role's pods, or undefined if they get none. `direct` has the options that the pods would
 * use without an agent.
 */
export function sidecarOf(
  { hub, target }: Pick<OpenHub, 'hub' | 'target'>,
  role: HubRole,
  { airflowAddress, address, connection }: AirflowEndpoint,
  direct: SettingsOptions,
): Sidecar | undefined {
  const { agent } = target
  const login = asPlatformLogin(role.login)
  if (agent?.image === undefined || login === undefined || direct.platform === undefined) return undefined
  const port = agent.ports[shortRoleName(role)] ?? DEFAULT_PORT
  const file: AgentFile = {
    format: 1,
    role: role.name,
    addresses: airflowAddress === undefined ? [address, ...(connection.otherAddresses ?? [])] : [airflowAddress],
    namespace: direct.namespace,
    authority: direct.caCert && POD_FILES.ca,
    certificate: direct.clientCert && POD_FILES.clientCert,
    mount: hub.vault.mount,
    port,
    outageMs: durationMs(agent.outage) ?? 0,
    refreshMs: durationMs(agent.refresh) ?? 0,
    platform: { mount: login.mount, tokenFile: direct.platform.tokenFile },
  }
  const { settings } = secretsSettings({ ...direct, agentPort: port, agentTokenFile: undefined })
  return {
    container: containerOf(agent.image, file),
    settings: settings.filter(({ key }) => key.endsWith('backend_kwargs')),
  }
}

function containerOf(image: string, file: AgentFile): Json {
  // Escape `$` as `$$`. Otherwise Kubernetes would expand `$(NAME)` in the argument.
  const config = JSON.stringify(file).replaceAll('$', '$$$$')
  // Use an exec probe, because the kubelet's network probes connect to the pod's IP and the agent listens only on
  // loopback.
  const probe = `const s = require('net').connect(${file.port}, '127.0.0.1', () => s.destroy())`
  return {
    name: AGENT,
    image,
    restartPolicy: 'Always',
    command: ['plenum'],
    args: ['agent', '--credentials', POD_FILES.folder, '--store', HOME, '--config', config],
    env: [{ name: 'HOME', value: HOME }],
    startupProbe: {
      exec: { command: ['node', '-e', probe] },
      periodSeconds: 2,
      timeoutSeconds: 5,
      failureThreshold: 60,
    },
    // Autoscaling by utilisation requires resource requests on every container.
    resources: { requests: { cpu: '10m', memory: '128Mi' } },
    volumeMounts: [
      { name: VOLUME, mountPath: POD_FILES.folder, readOnly: true },
      { name: AGENT, mountPath: HOME },
    ],
    securityContext: RESTRICTED,
  }
}

const CONTAINERS = 'extraInitContainers'
const CELERY = ['workers', 'celery']

/**
 * Returns `changes` plus the changes to the chart's values that add the given agent sidecars. Sidecars that Plenum
 * added earlier are removed. `teams` is keyed by the name of each team's worker set. Some of the resulting changes may
 * be no-ops.
 */
export function withSidecars(
  changes: readonly ValueChange[],
  { values, airflowVersion }: Release,
  central: Sidecar | undefined,
  teams: ReadonlyMap<string, Sidecar | undefined>,
): ValueChange[] {
  const all = new Map(changes.map((change) => [change.keys.join('.'), change]))
  const planned = (keys: string[]): Json | undefined => all.get(keys.join('.'))?.value ?? valueAt(values, keys)
  const plan = (keys: string[], value: Json | undefined): void => {
    if (value !== undefined) all.set(keys.join('.'), { keys, value })
  }
  const isOld = airflowVersion.startsWith('2')
  // Among the workers, only Celery workers get a sidecar. A pod that runs a single task would start with an empty cache
  // and gain nothing from an agent.
  const ofWorkers = executorOf(values).includes('Celery') ? central : undefined
  const components = {
    scheduler: central,
    triggerer: central,
    dagProcessor: central,
    apiServer: isOld ? undefined : central,
    webserver: isOld ? central : undefined,
    workers: ofWorkers,
  }
  for (const [key, sidecar] of Object.entries(components))
    for (const [list, value] of Object.entries(listsOf(valueAt(values, [key]), sidecar))) plan([key, list], value)
  for (const [list, value] of Object.entries(ownListsOf(valueAt(values, CELERY), ofWorkers)))
    plan([...CELERY, list], value)
  plan(['volumes'], replaced(planned(['volumes']), central === undefined ? [] : [AGENT_VOLUME], isAgent))
  const equip = (set: Json): Json => {
    if (!isMapping(set)) return set
    const team = teams.get(textAt(set, ['name']) ?? '')
    if (team === undefined || ofWorkers === undefined) return { ...set, ...ownListsOf(set, ofWorkers) }
    // A list in a worker set replaces the inherited list, so the inherited items must be repeated.
    const layers = [set, valueAt(values, CELERY), valueAt(values, ['workers'])]
    const inherited = layers.map((layer) => valueAt(layer, [CONTAINERS])).find(hasItems) ?? []
    return { ...set, ...listsOf({ ...set, [CONTAINERS]: inherited }, team) }
  }
  const sets = planned([...CELERY, 'sets'])
  if (Array.isArray(sets)) plan([...CELERY, 'sets'], (sets as readonly Json[]).map(equip))
  return [...all.values()]
}

/**
 * Returns the updated init container and `env` lists for one level of the chart's worker values. Omits a list if this
 * level inherits it, because the inherited list already includes the agent.
 */
function ownListsOf(layer: Json | undefined, sidecar: Sidecar | undefined): Mapping {
  return Object.fromEntries(Object.entries(listsOf(layer, sidecar)).filter(([key]) => hasItems(valueAt(layer, [key]))))
}

/**
 * Returns the component's init container list and `env` list, with the agent's items added or removed. Omits a list if
 * there is nothing to add or remove.
 */
function listsOf(component: Json | undefined, sidecar: Sidecar | undefined): Mapping {
  const variables = sidecar === undefined ? [] : teamEnv(sidecar)
  const isOwn = (item: Json): boolean =>
    variables.some(({ name }) => name === textAt(item, ['name'])) ||
    textAt(item, ['value'])?.includes(AGENT_TOKEN) === true
  const containers = replaced(
    valueAt(component, [CONTAINERS]),
    sidecar === undefined ? [] : [sidecar.container],
    isAgent,
  )
  const env = replaced(valueAt(component, ['env']), variables, isOwn)
  return { ...(containers && { [CONTAINERS]: containers }), ...(env && { env }) }
}

/**
 * Replaces the agent's items in `list` with `items`. A new item takes the position of the old item with the same name.
 * Returns undefined if there is nothing to add or remove.
 */
function replaced(list: Json | undefined, items: readonly Json[], isOwn: (item: Json) => boolean): Json[] | undefined {
  const all = Array.isArray(list) ? (list as readonly Json[]) : []
  if (items.length === 0 && !all.some(isOwn)) return undefined
  const namesakeOf = (item: Json) => (other: Json) => textAt(other, ['name']) === textAt(item, ['name'])
  return [
    ...all.flatMap((item) => (isOwn(item) ? items.filter(namesakeOf(item)) : [item])),
    ...items.filter((item) => !all.some(namesakeOf(item))),
  ]
}

function isAgent(item: Json): boolean {
  return textAt(item, ['name']) === AGENT
}

function hasItems(list: Json | undefined): boolean {
  return Array.isArray(list) && list.length > 0
}
