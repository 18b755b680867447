/** Chooses and writes out the settings for one process of Airflow. They hold no secret, and no file is changed. */
import { existsSync } from 'node:fs'
import {
  type AirflowSetting,
  type AirflowSettings,
  type ProcessKind,
  renderComposeService,
  renderPodTemplate,
  renderSettings,
  type SettingsFormat,
  type TeamProcess,
  teamProcess,
} from '../../airflow/index.ts'
import {
  accessOf,
  centralReader,
  type Hub,
  type HubRole,
  roleOf,
  type RolePurpose,
  shortRoleName,
  vaultNameOf,
} from '../../hub/index.ts'
import {
  type AirflowEndpoint,
  airflowCredentialFiles,
  airflowSettings,
  caPathOnAirflow,
  composeService,
  filesOnAirflow,
  lacksAudience,
  podTemplate,
} from '../../core/credentials/airflow-files.ts'
import { wrongCall } from '../../base/findings/failure.ts'
import { type Observer, warn } from '../../core/runtime/observer.ts'
import { callFor, type OpenHub, requireProject, shown } from '../../core/runtime/open-hub.ts'
import { addressAt, portFor } from '../../core/runtime/ports.ts'
import { locateVault } from '../../core/runtime/endpoint.ts'
import { readServerFile } from '../../core/runtime/server-file.ts'
import {
  configureForKubernetes,
  KUBERNETES_FORMATS,
  type KubernetesConfigOptions,
  type KubernetesFormat,
} from './kubernetes-config.ts'

export interface AirflowConfigOptions extends KubernetesConfigOptions {
  readonly format: SettingsFormat | 'compose' | 'pod' | KubernetesFormat
  /** The team whose process it is. */
  readonly project?: string | undefined
  /** Default: the workers of `project`; without one, the processes that serve all teams. */
  readonly process?: ProcessKind | 'api-server' | undefined
}

export interface AirflowConfig {
  readonly text: string
  readonly settings: readonly AirflowSetting[]
  /** Where teams have roles: how to start the process, and what it reads. Where Airflow runs elsewhere: what to copy. */
  readonly note: string | undefined
  /** For the Kubernetes formats: the roles that the pods log in with. */
  readonly roles?: readonly HubRole[]
}

/** @throws {CommandError | AirflowSettingsError} */
export async function configureAirflow(hub: OpenHub, options: AirflowConfigOptions): Promise<AirflowConfig> {
  const { format, process = 'worker', observer } = options
  const { purpose, start, title } = choose(hub.hub, options)
  const role = roleOf(accessOf(hub.hub, hub.target), purpose)
  const ofKubernetes = KUBERNETES_FORMATS.find((one) => one === format)
  if (ofKubernetes !== undefined && hub.target.kind === 'embedded') throw wrongCall(NO_POD, OTHER_VAULT)
  const endpoint = await whereAirflowLooks(hub, observer)
  const service = format === 'compose' ? composeService(hub, role, endpoint) : undefined
  const hasAgent = hub.target.agent?.ports[shortRoleName(role)] !== undefined
  if (service?.sharesNetwork === true && !hasAgent && hub.target.kind === 'embedded')
    warn(observer, LOOPBACK_ALONE, LISTEN_HINT)
  if (format === 'pod' && hub.target.kind === 'embedded') warn(observer, NO_POD, OTHER_VAULT)
  // Pods get their agent as a sidecar, so nobody has to start one.
  const unaided = { ...hub, target: { ...hub.target, agent: undefined } }
  const common = airflowSettings(ofKubernetes === undefined ? hub : unaided, role, endpoint)
  for (const warning of common.warnings) warn(observer, warning)
  if (ofKubernetes !== undefined) {
    const { notes, ...made } = configureForKubernetes(
      hub,
      ofKubernetes,
      { role, more: start?.settings ?? [], endpoint },
      options,
    )
    const how = start !== undefined && format === 'patch' ? [startNote(start)] : []
    return { ...made, note: [...how, ...notes].join('\n') || undefined }
  }
  if (format !== 'pod' && lacksAudience(role.login)) warn(observer, ORDINARY_TOKEN, PROJECT_TOKEN)
  const pod = format === 'pod' ? podTemplate(hub, role, endpoint) : undefined
  const { folder, kwargs, authority } = airflowCredentialFiles(hub, role)
  const there = filesOnAirflow(hub, role)
  const namesCopy = !hasAgent && caPathOnAirflow(hub, role, endpoint) === there.authority
  if (role.login !== undefined && namesCopy && !existsSync(authority))
    warn(observer, `${shown(authority)} is not there yet`, '`plenum up` copies the CA certificates there')
  if (role.login === undefined && !existsSync(kwargs))
    warn(observer, `${shown(kwargs)} is not there yet`, "`plenum up` issues Airflow's credentials and writes it")

  const settings: AirflowSettings = {
    ...common,
    settings: [...(service?.settings ?? pod?.settings ?? common).settings, ...(start?.settings ?? [])],
  }
  const isPodOfTask = format === 'pod' && process === 'worker'
  const command = isPodOfTask ? undefined : start?.command
  const text =
    service !== undefined
      ? renderComposeService({ ...service, settings, command, purpose: title })
      : pod !== undefined
        ? renderPodTemplate({ ...pod, settings, command })
        : renderSettings(settings, format as SettingsFormat)
  const how =
    start === undefined
      ? CENTRAL
      : isPodOfTask
        ? "the team's tasks name the file as pod_template_file in their executor_config"
        : startNote(start)
  const isCopied = there.folder !== folder && format !== 'pod' && !hasAgent
  const notes = [
    ...(title === undefined ? [] : [`for ${title}: ${how}`]),
    ...(isCopied ? [`copy ${shown(folder)} to ${there.folder} on Airflow's machines`] : []),
  ]
  return { text, settings: settings.settings, note: notes.length === 0 ? undefined : notes.join('\n') }
}

function startNote({ command, needs }: TeamProcess): string {
  return `start it with \`airflow ${command.join(' ')}\`; ${needs}`
}

interface Chosen {
  readonly purpose: RolePurpose
  readonly start?: TeamProcess
  readonly title?: string
}

function choose(hub: Hub, { project, process }: AirflowConfigOptions): Chosen {
  if (hub.teams === undefined && (project ?? process) !== undefined)
    throw wrongCall(
      'all processes of this Airflow have the same settings',
      'with  teams: apart  in plenum.yaml each team has its own',
    )
  if (project === undefined) {
    if (process !== undefined && process !== 'api-server')
      throw wrongCall(`each team has a ${process} of its own`, 'name the team with --project')
    const purpose: RolePurpose = process === undefined ? centralReader(hub) : { kind: 'shared' }
    return purpose.kind === 'shared'
      ? { purpose, title: 'the API server (or webserver) and the scheduler' }
      : { purpose }
  }
  requireProject(hub, project)
  if (process === 'api-server')
    throw wrongCall(
      "the API server hands what it reads to every task, so it gets no team's role",
      'leave out --project',
    )
  const kind = process ?? 'worker'
  const start = teamProcess(kind, vaultNameOf(hub, project), hub.airflow.version)
  return { purpose: { kind: 'team', project }, start, title: `a ${kind} of project ${project}` }
}

const CENTRAL =
  "they read only what is shared with all, and so does a LocalExecutor, DAG processor or triggerer with these settings. --project prints a team's own"
const NO_POD = 'no pod reaches the embedded server'
const OTHER_VAULT = 'choose an environment with the address of a Vault: -e'
const ORDINARY_TOKEN =
  "the role needs a token with its audience, and these settings name the pod's ordinary token, which is for the cluster's API"
const PROJECT_TOKEN = 'use `plenum airflow config helm` or `patch`, or set token_file to a projected token'
const LOOPBACK_ALONE =
  'the embedded server listens on 127.0.0.1 alone: containers reach it through the network of the host'
const LISTEN_HINT =
  "to give them a network of their own, write  listen: 172.17.0.1:8200  beside vault: embedded in plenum.yaml (the address of Docker's bridge)"

/**
 * The address of Vault for the settings. They can be shown before the embedded server runs: then this is the address
 * that it will have.
 */
async function whereAirflowLooks(hub: OpenHub, observer: Observer): Promise<AirflowEndpoint> {
  if (hub.target.kind === 'remote') return locateVault(hub)
  const running = readServerFile(hub.run)
  const address = running?.address ?? addressAt(await portFor(hub))
  if (running === undefined)
    warn(
      observer,
      `the embedded server is not running; these settings are for ${address}`,
      `\`${callFor('up', hub)}\` starts it`,
    )
  return { address, namespace: undefined, caCertFile: undefined, connection: {} }
}
