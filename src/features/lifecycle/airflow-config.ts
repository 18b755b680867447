/**
 * Selects and renders the settings for one Airflow process. The settings contain no secrets, and no file is changed.
 */
import { existsSync } from 'node:fs'
import { relative } from 'node:path'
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
  composePaths,
  composeService,
  filesOnAirflow,
  lacksAudience,
  podTemplate,
} from '../../core/credentials/airflow-files.ts'
import { usageError, CommandError } from '../../base/findings/failure.ts'
import { requireNoCopiedBackend, USE_WHEEL } from '../../core/runtime/backend-choice.ts'
import { type Observer, warn } from '../../core/runtime/observer.ts'
import { type OpenHub, requireProject, shown } from '../../core/runtime/open-hub.ts'
import { issueCommand } from '../../core/runtime/stored-logins.ts'
import { addressAt, portFor } from '../../core/runtime/embedded/ports.ts'
import { locateVault } from '../../core/runtime/endpoint.ts'
import { readServerFile } from '../../core/runtime/embedded/server-file.ts'
import {
  configureForKubernetes,
  KUBERNETES_FORMATS,
  type KubernetesConfigOptions,
  type KubernetesFormat,
} from './kubernetes-config.ts'
import { warnOfReplacedBackend } from './replaced-backend.ts'
import { LOCAL_VAULT } from '../../hub/local-vault.ts'
import { findServiceStore } from '../../core/runtime/service/store.ts'
import { serviceEndpoint } from '../../core/runtime/service/running.ts'
import { VAULT_SERVICE } from '../../core/runtime/service/names.ts'
import { envVarsOf } from '../../hub/env-vars.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface AirflowConfigOptions extends KubernetesConfigOptions {
  readonly format: SettingsFormat | 'compose' | 'pod' | KubernetesFormat
  /** The team that the process belongs to. */
  readonly project?: string | undefined
  /**
   * The Airflow process to configure. If `project` is set, the default is that project's workers. Otherwise the default
   * is the processes that all teams share.
   */
  readonly process?: ProcessKind | 'api-server' | undefined
}

export interface AirflowConfig {
  readonly text: string
  readonly settings: readonly AirflowSetting[]
  /**
   * Instructions for the user. If teams have their own roles, the note says how to start the process and what the
   * process can read. If Airflow runs on other machines, the note says which files to copy there.
   */
  readonly note: string | undefined
  /** For the Kubernetes formats: the roles that the pods log in with. */
  readonly roles?: readonly HubRole[]
  /**
   * For the Kubernetes formats: the folders whose files the user must load into Kubernetes Secrets. A dry run lists the
   * folders without writing them.
   */
  readonly folders?: readonly string[]
}

/** @throws {CommandError | AirflowSettingsError} */
export async function configureAirflow(hub: OpenHub, options: AirflowConfigOptions): Promise<AirflowConfig> {
  const { format, process = 'worker', observer } = options
  const { purpose, start, title } = choose(hub.hub, options)
  const role = roleOf(accessOf(hub.hub, hub.target), purpose)
  const noPod = hub.target.kind === 'remote' ? undefined : `pods cannot reach ${LOCAL_VAULT[hub.target.kind]}`
  const ofKubernetes = KUBERNETES_FORMATS.find((one) => one === format)
  if (ofKubernetes !== undefined && noPod !== undefined) throw usageError(noPod, OTHER_VAULT)
  const hasPackage = (format === 'helm' || format === 'pod-override') && hub.target.chartValues !== undefined
  if (ofKubernetes !== undefined && !hasPackage && hub.target.airflowWrites === true)
    throw usageError(...writesNeedAdopt())
  if (format === 'cfg') requireNoCopiedBackend(hub, 'an Airflow whose settings are in airflow.cfg')
  if (format === 'pod' || (ofKubernetes !== undefined && !hasPackage))
    requireNoCopiedBackend(hub, 'these pods', `for the official chart, run ${plenum('adopt')}. Otherwise ${USE_WHEEL}`)
  const endpoint = await resolveAirflowEndpoint(hub, observer)
  const service = format === 'compose' ? composeService(hub, role, endpoint) : undefined
  const hasAgent = hub.target.agent?.ports[shortRoleName(role)] !== undefined
  if (format === 'pod' && noPod !== undefined) warn(observer, noPod, OTHER_VAULT)
  // In Kubernetes, the agent (Plenum's caching proxy) runs as a sidecar. Omit `agent` here, so that the user is not
  // told to start one manually.
  const unaided = { ...hub, target: { ...hub.target, agent: undefined } }
  const common = airflowSettings(ofKubernetes === undefined ? hub : unaided, role, endpoint)
  for (const warning of common.warnings) warn(observer, warning)
  warnOfReplacedBackend(hub, observer)
  const hasEnvVars = envVarsOf(hub.hub, purpose).length > 0
  if (hasEnvVars && !hasPackage && (ofKubernetes !== undefined || format === 'pod')) warn(observer, ...noPackage())
  if (ofKubernetes !== undefined) {
    const { notes, ...made } = configureForKubernetes(
      hub,
      ofKubernetes,
      { role, more: start?.settings ?? [], endpoint },
      options,
    )
    const how = start !== undefined && format === 'patch' ? [startNote(start)] : []
    return {
      ...made,
      note:
        [
          ...how,
          ...notes,
          ...(format === 'pod-override' ? [] : [...(hasPackage ? [] : wheelNotes(hub.hub)), replacesHint()]),
        ].join('\n') || undefined,
    }
  }
  if (format !== 'pod' && lacksAudience(role.login)) warn(observer, DEFAULT_TOKEN_WARNING, projectedTokenHint())
  const pod = format === 'pod' ? podTemplate(hub, role, endpoint) : undefined
  const { folder, kwargs, caFile, clientToken } = airflowCredentialFiles(hub, role)
  const there = filesOnAirflow(hub, role)
  const namesCopy = !hasAgent && caPathOnAirflow(hub, role, endpoint) === there.caFile
  if (role.login !== undefined && namesCopy && !existsSync(caFile))
    warn(
      observer,
      `${shown(caFile)} does not exist yet`,
      `run ${plenum('up')} to copy the CA certificates to that path`,
    )
  if (role.login === undefined && !existsSync(kwargs))
    warn(
      observer,
      `${shown(kwargs)} does not exist yet`,
      `run ${issueCommand(hub, role)} to issue Airflow's credentials and write the file`,
    )

  const chosen = service?.settings ?? pod?.settings ?? common
  const settings: AirflowSettings = { ...chosen, settings: [...chosen.settings, ...(start?.settings ?? [])] }
  const isPodOfTask = format === 'pod' && process === 'worker'
  const command = isPodOfTask ? undefined : start?.command
  const text =
    service !== undefined
      ? renderComposeService({ ...service, settings, command, purpose: title })
      : pod !== undefined
        ? renderPodTemplate({ ...pod, settings, command })
        : renderSettings(settings, format as SettingsFormat, hub.env.get('PYTHONPATH'))
  const how =
    start === undefined
      ? SHARED_PROCESS_NOTE
      : isPodOfTask
        ? "in the executor_config of the team's tasks, set pod_template_file to this file"
        : startNote(start)
  const isCopied = there.folder !== folder && format !== 'pod'
  const [from, to] = hasAgent ? [clientToken, there.clientToken] : [folder, there.folder]
  const notes = [
    ...(title === undefined ? [] : [`for ${title}: ${how}`]),
    ...(service?.vault === undefined ? [] : [vaultServiceNote(hub, role)]),
    ...(hasEnvVars && format === 'cfg'
      ? [`for the variables under env_vars, add ${there.folder} to Airflow's PYTHONPATH`]
      : []),
    ...wheelNotes(hub.hub),
    ...(isCopied ? [`copy ${shown(from)} to ${to} on Airflow's machines`] : []),
  ]
  return { text, settings: settings.settings, note: notes.length === 0 ? undefined : notes.join('\n') }
}

export const INSTALL_WHEEL =
  'Airflow does not start with these settings unless it can import plenum_airflow: install that wheel first (docs/reference/secrets-backend.md)'

export const writesNeedAdopt = (): readonly [message: string, hint: string] => [
  `these settings cannot give the API server a login of its own, which airflow_writes needs`,
  `remove airflow_writes from this environment, and edit entries with ${plenum('ui')}`,
]

export function wheelNotes({ airflow }: Hub): string[] {
  return airflow.backend === 'wheel' ? [INSTALL_WHEEL] : []
}

const replacesHint = (): string =>
  `these settings replace any other secrets backend: import it first with ${plenum('import backend --kubectl')}`

const noPackage = () =>
  [
    "these settings lack Plenum's package, which sets the variables under env_vars",
    `for the official chart, run ${plenum('adopt')}. Other pods need the variables from a Kubernetes Secret`,
  ] as const

function vaultServiceNote(hub: OpenHub, role: HubRole): string {
  const file = JSON.stringify(`./${relative(hub.hub.folder, composePaths(hub, role).service)}`)
  return `paths are relative to plenum.yaml. The compose file also needs this service:\n  ${VAULT_SERVICE}: { extends: { file: ${file}, service: ${VAULT_SERVICE} } }`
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
    throw usageError(
      '--project and --for do not apply, because all Airflow processes of this hub use the same settings',
      'to give each team its own settings, set `teams: apart` in plenum.yaml',
    )
  if (project === undefined) {
    if (process !== undefined && process !== 'api-server')
      throw usageError(`each team has its own ${process}`, 'specify the team with --project')
    const purpose: RolePurpose = process === undefined ? centralReader(hub) : { kind: 'shared' }
    return purpose.kind === 'shared'
      ? { purpose, title: 'the API server (or webserver) and the scheduler' }
      : { purpose }
  }
  requireProject(hub, project)
  if (process === 'api-server')
    throw usageError(
      "the API server cannot use a team's role, because it would serve that team's secrets to the tasks of all teams",
      'omit --project',
    )
  const kind = process ?? 'worker'
  const start = teamProcess(kind, vaultNameOf(hub, project), hub.airflow.version)
  return { purpose: { kind: 'team', project }, start, title: `a ${kind} of project ${project}` }
}

const SHARED_PROCESS_NOTE =
  "these settings give access only to the entries shared with all teams. A LocalExecutor, DAG processor or triggerer that uses them cannot read a team's own entries. Pass --project to print a team's settings"
const OTHER_VAULT = 'use -e to select an environment that has a Vault address'
const DEFAULT_TOKEN_WARNING =
  "these settings use the pod's default service account token, but the Vault role requires a token with a specific audience (the default audience is the Kubernetes API)"
const projectedTokenHint = (): string =>
  `use ${plenum('airflow config helm')} or \`patch\`, or set token_file to the path of a projected service account token`

/**
 * Returns the Vault address to put in Airflow's settings. If the embedded server is not running yet, returns the
 * address that it will have.
 */
async function resolveAirflowEndpoint(hub: OpenHub, observer: Observer): Promise<AirflowEndpoint> {
  if (hub.target.kind === 'remote') return locateVault(hub)
  if (hub.target.kind === 'service') {
    const store = findServiceStore(hub)
    if (store !== undefined) return serviceEndpoint(store)
    throw new CommandError(
      'service-not-running',
      'the OpenBao service has no address yet, because it was never started for this folder',
      {
        hint: `run ${plenum('up', hub.environment)}`,
      },
    )
  }
  const running = readServerFile(hub.run)
  const address = running?.address ?? addressAt(await portFor(hub))
  if (running === undefined)
    warn(
      observer,
      `the embedded server is not running; these settings assume that it will listen at ${address}`,
      `start it with ${plenum('up', hub.environment)}`,
    )
  return { address, namespace: undefined, caCertFile: undefined, connection: {} }
}
