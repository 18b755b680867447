/** Decides a release's name and namespace from flags, plenum.yaml and the release's declaration. */
import { POD_FILES } from '../../../airflow/index.ts'
import { usageError } from '../../../base/findings/failure.ts'
import { centralPodRole } from '../../../core/kubernetes/hub-pods.ts'
import { DEFAULT_NAME, type ReleaseOptions, resolveReleaseName } from '../../../core/kubernetes/release.ts'
import { HUB_FILE, type OpenHub } from '../../../core/runtime/open-hub.ts'
import { projectFiles } from '../../doctor/index.ts'
import type { Project } from '../project/project.ts'
import { generatedFileOf } from '../model/chart/chart-layers.ts'

export interface ReleaseFacts {
  readonly name: string
  readonly namespace: string
  /** Whether the release name or namespace was guessed because nothing specifies it. */
  readonly isGuess: boolean
  /** The names that an earlier run guessed wrongly. */
  readonly wrongGuess: ReleaseOptions
}

/** @throws {CommandError} */
export function releaseNames(project: Project, hub: OpenHub, flags: ReleaseOptions): ReleaseFacts {
  const { chart } = project.deployment
  const recorded = hub.target.airflowLocation?.kubernetes
  // A command in a README may be an example, but a deployment tool does what its file says.
  const binding = chart?.declaredIn?.tool === 'helm' ? undefined : chart
  const given = (key: keyof ReleaseOptions): string | undefined => {
    const [ours, theirs] = [recorded?.[key], binding?.[key]]
    if (flags[key] === undefined && ours !== undefined && theirs !== undefined && ours !== theirs)
      throw usageError(
        `${binding?.declaredIn?.file} declares the ${key} ${theirs}, but airflow_location in ${HUB_FILE} has ${ours}`,
        `pass the right one with --${key}`,
      )
    return flags[key] ?? ours ?? chart?.[key]
  }
  const known = { release: given('release'), namespace: given('namespace') }
  const { name, namespace } = resolveReleaseName(hub, known)
  const earlier = resolveReleaseName(hub, {})
  const wrong = (key: keyof ReleaseOptions, old: string): string | undefined =>
    recorded?.[key] === undefined &&
    old === DEFAULT_NAME &&
    (flags[key] ?? binding?.[key] ?? old) !== old &&
    ownsLogin(project, hub)
      ? old
      : undefined
  return {
    name,
    namespace,
    isGuess: Object.values(known).includes(undefined),
    wrongGuess: { release: wrong('release', earlier.name), namespace: wrong('namespace', earlier.namespace) },
  }
}

/** Checks that `airflow_auth` looks as adopt writes it, and that no other values in the project log in with it. */
function ownsLogin({ folder, env, deployment }: Project, hub: OpenHub): boolean {
  const { name, login } = centralPodRole(hub)
  if (login?.kind !== 'kubernetes' || login.tokenFile !== `${POD_FILES.folder}/${POD_FILES.token}`) return false
  const files = projectFiles(folder, env.all())
  return files.paths
    .filter((path) => /\.ya?ml$/.test(path) && ![...deployment.files, generatedFileOf(deployment)].includes(path))
    .every((path) => !files.read(path)?.replaceAll('\\', '').includes(`"kubernetes_role":"${name}"`))
}
