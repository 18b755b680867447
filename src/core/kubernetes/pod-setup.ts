/**
 * Describes the setup that lets Airflow's pods read from Vault: settings, a service account, and a folder with the
 * token and the CA. The description contains no secrets and no paths on the operator's machine. Other modules in this
 * folder render it as chart values or a manifest. Pure.
 */
import type { Json } from '../../base/sensitive/index.ts'
import { type AirflowSetting, POD_FILES } from '../../airflow/index.ts'

export const VOLUME = 'plenum'
export const TEAM_VOLUME = 'plenum-team'

/** The pod annotation with Vault's CA, which saves a separate object, and the volume source that makes it a file. */
export const CA_ANNOTATION = 'plenum/ca'
export const CA_FROM_ANNOTATION: Json = {
  downwardAPI: { items: [{ path: POD_FILES.ca, fieldRef: { fieldPath: `metadata.annotations['${CA_ANNOTATION}']` } }] },
}

/** The setup of the pods that share one Vault role. */
export interface PodReader {
  readonly settings: readonly AirflowSetting[]
  /** The name of the Kubernetes Secret with the role's credentials. Undefined if the role needs no Secret. */
  readonly secret: string | undefined
  /** The pods' agent sidecar. Default: none. */
  readonly sidecar?: Sidecar | undefined
}

export interface Sidecar {
  readonly container: Json
  /** Settings that point a container at the agent. They replace the `PodReader` settings with the same names. */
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
  /** The team's service account. Undefined if the role specifies none, as with AppRole. */
  readonly account: string | undefined
}

/** The Secret with Plenum's Python package. */
export interface PodPackage {
  readonly secret: string
  /** Whether the Secret replaces the provider's class with Plenum's. */
  readonly setsBackend: boolean
  /** The Secret's texts, by key. The zip file is added to them. */
  readonly files: Readonly<Record<string, string>>
  readonly mounts: readonly { readonly subPath: string; readonly mountPath: string }[]
}

export interface PodSetup {
  /** The setup of all pods except the teams' workers. */
  readonly central: PodReader
  readonly teams: readonly TeamPods[]
  /** One projected token for each audience. `path` is relative to `POD_FILES.folder`. */
  readonly tokens: readonly { readonly path: string; readonly audience: string | undefined }[]
  /** Vault's CA certificates in PEM format. */
  readonly ca: string | undefined
  /** Only for a chart. Default: none. */
  readonly package?: PodPackage | undefined
}

export interface Mounted {
  readonly volumes: readonly Json[]
  readonly mounts: readonly { readonly name: string; readonly mountPath: string; readonly readOnly?: true }[]
}

/**
 * Returns the projected volume that all of Airflow's pods mount. It combines the service account tokens, Vault's CA, the
 * credentials for non-team pods and Plenum's package. `caSource` is the volume source that provides the CA file.
 */
export function commonFolder({ tokens, ca, central, package: python }: PodSetup, caSource: Json): Mounted {
  const sources = [
    ...tokens.map(({ path, audience }) => ({ serviceAccountToken: { path, ...(audience ? { audience } : {}) } })),
    ...(ca === undefined ? [] : [caSource]),
    ...[central.secret, python?.secret].flatMap((name) => (name === undefined ? [] : { secret: { name } })),
  ]
  if (sources.length === 0) return NOTHING
  const { volumes, mounts } = mounted(VOLUME, POD_FILES.folder, { projected: { sources } })
  return { volumes, mounts: [...mounts, ...(python?.mounts ?? []).map((one) => ({ name: VOLUME, ...one }))] }
}

export function teamFolder({ secret }: PodReader): Mounted {
  return secret === undefined ? NOTHING : mounted(TEAM_VOLUME, POD_FILES.teamFolder, { secret: { secretName: secret } })
}

const NOTHING: Mounted = { volumes: [], mounts: [] }

function mounted(name: string, mountPath: string, source: Readonly<Record<string, Json>>): Mounted {
  return { volumes: [{ name, ...source }], mounts: [{ name, mountPath, readOnly: true }] }
}
