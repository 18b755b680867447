/**
 * What Airflow's pods need to read Vault: settings, a service account, and one folder with the token and the CA. It
 * holds no secret and no path of the operator's machine. The other files here render it for a chart or a manifest. Pure.
 */
import type { Json } from '../../base/sensitive/index.ts'
import { type AirflowSetting, POD_FILES } from '../../airflow/index.ts'

export const VOLUME = 'plenum'
export const TEAM_VOLUME = 'plenum-team'

/** The pods that use one role of Vault. */
export interface PodReader {
  readonly settings: readonly AirflowSetting[]
  /** The Kubernetes Secret with the role's credentials, if it has any. */
  readonly secret: string | undefined
  /** Default: they have no agent. */
  readonly sidecar?: Sidecar | undefined
}

export interface Sidecar {
  readonly container: Json
  /** They point a container at the agent, and replace the reader's settings of the same names. */
  readonly settings: readonly AirflowSetting[]
}

/** The `securityContext` of Plenum's own containers. It passes the Pod Security level `restricted`. */
export const RESTRICTED: Json = {
  runAsNonRoot: true,
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ['ALL'] },
  seccompProfile: { type: 'RuntimeDefault' },
}

export interface TeamPods extends PodReader {
  readonly project: string
  readonly queue: string
  /** Undefined if the role names none, as with AppRole. */
  readonly account: string | undefined
}

export interface PodSetup {
  /** All pods but the teams' workers. */
  readonly central: PodReader
  readonly teams: readonly TeamPods[]
  /** One projected token for each audience. `path` is below `POD_FILES.folder`. */
  readonly tokens: readonly { readonly path: string; readonly audience: string | undefined }[]
  /** PEM certificates. */
  readonly ca: string | undefined
}

export interface Mounted {
  readonly volumes: readonly Json[]
  readonly mounts: readonly { readonly name: string; readonly mountPath: string; readonly readOnly: true }[]
}

/** `caSource` is the source of a projected volume that provides the CA file. */
export function commonFolder({ tokens, ca, central }: PodSetup, caSource: Json): Mounted {
  const sources = [
    ...tokens.map(({ path, audience }) => ({ serviceAccountToken: { path, ...(audience ? { audience } : {}) } })),
    ...(ca === undefined ? [] : [caSource]),
    ...(central.secret === undefined ? [] : [{ secret: { name: central.secret } }]),
  ]
  return sources.length === 0 ? NOTHING : mounted(VOLUME, POD_FILES.folder, { projected: { sources } })
}

export function teamFolder({ secret }: PodReader): Mounted {
  return secret === undefined ? NOTHING : mounted(TEAM_VOLUME, POD_FILES.teamFolder, { secret: { secretName: secret } })
}

const NOTHING: Mounted = { volumes: [], mounts: [] }

function mounted(name: string, mountPath: string, source: Readonly<Record<string, Json>>): Mounted {
  return { volumes: [{ name, ...source }], mounts: [{ name, mountPath, readOnly: true }] }
}
