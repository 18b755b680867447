/** Describes a hub's Airflow pods: the roles that they use and the paths of their files. */
import { type BackendOptions, objectName, POD_FILES, secretsSettings } from '../../airflow/index.ts'
import { certificatesIn } from '../../airflow/ca-text.ts'
import { readsKwargsCommand, type SettingsOptions } from '../../airflow/settings.ts'
import { usageError } from '../../base/findings/failure.ts'
import {
  accessOf,
  asPlatformLogin,
  type Hub,
  type HubRole,
  isAdminProject,
  roleOf,
  serviceAccountsOf,
  shortRoleName,
  vaultNameOf,
} from '../../hub/index.ts'
import { type AirflowEndpoint, settingsOptions } from '../credentials/airflow-files.ts'
import { isForAirflow } from '../../hub/env-vars.ts'
import { inPod } from '../credentials/role-folder.ts'
import { type OpenHub } from '../runtime/open-hub.ts'
import { sidecarOf, whyNoSidecar } from './agent-sidecar.ts'
import { podPackage } from './pod-package.ts'
import type { PodReader, PodSetup } from './pod-setup.ts'
import { plenum } from '../../base/findings/command-line.ts'

/**
 * Returns the projects that need dedicated workers. A project needs them if it reads any entry that is not shared with
 * all teams.
 */
export function teamsWithWorkers({ hub, target }: Pick<OpenHub, 'hub' | 'target'>): string[] {
  if (hub.teams === undefined) return []
  const readers = new Set(
    hub.entries.flatMap(({ kind, project, sharedWith = [], envVars = [] }) => {
      const isRead = kind !== 'secret' || (target.chartValues !== undefined && envVars.some(isForAirflow))
      return !isRead || sharedWith === 'all' ? [] : [project, ...sharedWith]
    }),
  )
  const hasLogin = (name: string): boolean => target.kind === 'remote' && target.teamAuth?.has(name) === true
  return hub.projects.flatMap(({ name }) =>
    hasLogin(name) || (readers.has(name) && !isAdminProject(hub, name)) ? name : [],
  )
}

/**
 * Returns the Vault role for pods that belong to no team, such as the scheduler.
 *
 * During a migration (`teams: moving`), returns the role that the pods will have afterwards. They need no interim role,
 * because one Helm upgrade switches all pods at once.
 */
export function centralPodRole({ hub, target }: Pick<OpenHub, 'hub' | 'target'>): HubRole {
  return roleOf(accessOf(hub, target), { kind: hub.teams === undefined ? 'airflow' : 'shared' })
}

/** The name includes the prefix, so that one environment's Secret cannot replace another's in the same namespace. */
export function secretNameOf({ prefix }: Pick<Hub, 'prefix'>, role: HubRole): string {
  return objectName(`plenum-${prefix === undefined ? '' : `${prefix}-`}${shortRoleName(role)}`)
}

export interface HubPods extends PodSetup {
  /** The role of the pods that belong to no team, followed by the role of each item in `teams`. */
  readonly roles: readonly HubRole[]
}

/**
 * Returns the setup of the hub's pods. With `only`, returns the setup for a pod that uses just that role.
 * @throws {CommandError | AirflowSettingsError}
 */
export function podsOf(hub: OpenHub, endpoint: AirflowEndpoint, only?: HubRole): HubPods {
  const access = accessOf(hub.hub, hub.target)
  const central = only ?? centralPodRole(hub)
  const teams = (only === undefined ? teamsWithWorkers(hub) : []).map((project) => ({
    project,
    role: roleOf(access, { kind: 'team', project }),
  }))
  const roles = [central, ...teams.map(({ role }) => role)]
  if (roles.some(({ login }) => login === undefined)) requireKwargsFile(hub.hub)
  const projected = roles
    .flatMap(({ login }) => asPlatformLogin(login) ?? [])
    .filter((login) => serviceAccountsOf(login).length > 0)
  const audiences = [...new Set(projected.map(({ audience }) => audience))]
  const tokens = audiences.map((audience, index) => ({
    audience,
    path: index === 0 ? POD_FILES.token : `${POD_FILES.token}-${index + 1}`,
  }))
  const hasPackage = only === undefined && hub.target.chartValues !== undefined
  const optionsOf = (role: HubRole, folder: string): SettingsOptions => {
    const login = asPlatformLogin(role.login)
    const options = inPod(settingsOptions(hub, role, endpoint))
    // Only service account logins use a projected token. A JWT from an external issuer is read from the path in
    // plenum.yaml.
    const token = tokens.find(({ audience }) => projected.some((one) => one === login) && audience === login?.audience)
    const platform: BackendOptions['platform'] =
      options.platform && token
        ? { ...options.platform, tokenFile: `${POD_FILES.folder}/${token.path}` }
        : options.platform
    const packageFolder = hasPackage ? POD_FILES.zip : undefined
    return { ...options, platform, packageFolder, kwargsFile: `${folder}/${POD_FILES.kwargs}`, agentPort: undefined }
  }
  const reader = (role: HubRole, folder: string): PodReader => {
    const direct = optionsOf(role, folder)
    const { settings } = secretsSettings(direct)
    const sidecar = whyNoSidecar(hub, roles) === undefined ? sidecarOf(hub, role, endpoint, direct) : undefined
    const hasSecret = direct.platform === undefined || (role === central && direct.clientCert !== undefined)
    return { settings, secret: hasSecret ? secretNameOf(hub.hub, role) : undefined, sidecar }
  }
  return {
    roles,
    tokens,
    ca: certificatesIn(endpoint.connection.caCert),
    package: hasPackage ? podPackage(hub, optionsOf(central, POD_FILES.folder), central, roles.slice(1)) : undefined,
    central: reader(central, POD_FILES.folder),
    teams: teams.map(({ project, role }) => ({
      ...reader(role, POD_FILES.teamFolder),
      project,
      queue: vaultNameOf(hub.hub, project),
      account: role.login && serviceAccountsOf(role.login).find(({ name }) => !name.includes('*'))?.name,
    })),
  }
}

function requireKwargsFile({ airflow }: Hub): void {
  if (readsKwargsCommand(airflow.version)) return
  throw usageError(
    `Airflow ${airflow.version} cannot read AppRole credentials from a mounted file`,
    'have the pods log in with their service accounts (docs/operate/kubernetes.md), or upgrade to Airflow 2.6.2 or later',
  )
}

/** Says how the pods come to get the names under `env_vars`. */
export function updateHint({ environment }: Pick<OpenHub, 'environment'>): string {
  return `run ${plenum('adopt --allow-dirty', environment)}, then upgrade the release`
}
