/** Describes the pods of a hub's Airflow: which roles they use, and at which paths they find their files. */
import { type BackendOptions, objectName, POD_FILES, secretsSettings } from '../../airflow/index.ts'
import { certificatesIn } from '../../airflow/ca-text.ts'
import { readsKwargsCommand } from '../../airflow/settings.ts'
import { wrongCall } from '../../base/findings/failure.ts'
import {
  accessOf,
  type Hub,
  type HubRole,
  roleOf,
  serviceAccountsOf,
  shortRoleName,
  vaultNameOf,
} from '../../hub/index.ts'
import { type AirflowEndpoint, settingsOptions } from '../credentials/airflow-files.ts'
import { inPod } from '../credentials/pod-files.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { sidecarOf, whyNoSidecar } from './agent-sidecar.ts'
import type { PodReader, PodSetup } from './pod-setup.ts'

/** The projects that need workers of their own, because they read something that is not shared with all. */
export function teamsWithWorkers({ hub, target }: Pick<OpenHub, 'hub' | 'target'>): string[] {
  if (hub.teams === undefined) return []
  const readers = new Set([
    ...hub.entries.flatMap(({ kind, project, sharedWith = [] }) =>
      kind === 'secret' || sharedWith === 'all' ? [] : [project, ...sharedWith],
    ),
    ...(target.kind === 'remote' ? (target.teamAuth?.keys() ?? []) : []),
  ])
  return hub.projects.flatMap(({ name }) => (readers.has(name) ? name : []))
}

/** One upgrade changes all pods, so a hub that is still moving gets its final roles. */
export function centralPodRole({ hub, target }: Pick<OpenHub, 'hub' | 'target'>): HubRole {
  return roleOf(accessOf(hub, target), { kind: hub.teams === undefined ? 'airflow' : 'shared' })
}

export function secretNameOf(role: HubRole): string {
  return objectName(`plenum-${shortRoleName(role)}`)
}

export interface HubPods extends PodSetup {
  /** The central role, and then those of `teams`. */
  readonly roles: readonly HubRole[]
}

/** With `only`, the setup is for a pod that uses this role alone. @throws {CommandError | AirflowSettingsError} */
export function podsOf(hub: OpenHub, endpoint: AirflowEndpoint, only?: HubRole): HubPods {
  const access = accessOf(hub.hub, hub.target)
  const central = only ?? centralPodRole(hub)
  const teams = (only === undefined ? teamsWithWorkers(hub) : []).map((project) => ({
    project,
    role: roleOf(access, { kind: 'team', project }),
  }))
  const roles = [central, ...teams.map(({ role }) => role)]
  if (roles.some(({ login }) => login === undefined)) requireKwargsFile(hub.hub)
  const projected = roles.flatMap(({ login }) =>
    login !== undefined && serviceAccountsOf(login).length > 0 ? login : [],
  )
  const audiences = [...new Set(projected.map(({ audience }) => audience))]
  const tokens = audiences.map((audience, index) => ({
    audience,
    path: index === 0 ? POD_FILES.token : `${POD_FILES.token}-${index + 1}`,
  }))
  const reader = (role: HubRole, folder: string): PodReader => {
    const { login } = role
    const options = inPod(settingsOptions(hub, role, endpoint))
    // A JWT whose subject is no service account comes from another issuer, at the path that plenum.yaml names.
    const token = tokens.find(({ audience }) => projected.some((one) => one === login) && audience === login?.audience)
    const platform: BackendOptions['platform'] =
      options.platform && token
        ? { ...options.platform, tokenFile: `${POD_FILES.folder}/${token.path}` }
        : options.platform
    const direct = { ...options, platform, kwargsFile: `${folder}/${POD_FILES.kwargs}`, agentPort: undefined }
    const { settings } = secretsSettings(direct)
    const sidecar = whyNoSidecar(hub, roles) === undefined ? sidecarOf(hub, role, endpoint, direct) : undefined
    const hasSecret = login === undefined || (role === central && options.clientCert !== undefined)
    return { settings, secret: hasSecret ? secretNameOf(role) : undefined, sidecar }
  }
  return {
    roles,
    tokens,
    ca: certificatesIn(endpoint.connection.caCert),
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
  throw wrongCall(
    `Airflow ${airflow.version} cannot read AppRole credentials from a mounted file`,
    'let its pods log in with their service accounts (docs/kubernetes.md), or upgrade to 2.6.2 or later',
  )
}
