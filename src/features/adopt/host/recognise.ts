/** Recognises the clone of an adopted project on a host, and whether its Airflow reads the selected Vault yet. */
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { type OperationOptions, silent } from '../../../core/runtime/observer.ts'
import { type EnvironmentOptions, HUB_FILE, openHub } from '../../../core/runtime/open-hub.ts'
import { VAULT_SERVICE } from '../../../core/runtime/service/names.ts'
import type { Gap } from '../../../core/switch-over/compare.ts'
import { isSystemdHost } from '../../../core/systemd/host.ts'
import { hostUnitName } from '../../../core/systemd/unit-name.ts'
import { componentOf, roleFoldersOf } from '../../../core/workloads/containers.ts'
import type { Workload } from '../../../core/workloads/workload.ts'
import { ImportError } from '../../../sources/read/index.ts'
import { runningServices } from '../../credentials/index.ts'
import type { Stack } from '../../import/index.ts'
import { stackOf } from '../survey/database.ts'
import { findInPlace } from '../survey/find-in-place.ts'
import { locateAirflow, projectFolder } from '../project/locate.ts'
import { Project } from '../project/project.ts'
import type { SurveyOptions } from '../survey/survey.ts'

export interface Unconnected {
  readonly project: Project
  /** Without Vault's container. A gap if Docker cannot be asked, and undefined if Airflow runs without containers. */
  readonly stack: Stack | Gap | undefined
}

type CloneOptions = EnvironmentOptions & Pick<OperationOptions, 'signal'> & Pick<SurveyOptions, 'file'>

/**
 * Returns undefined if the containers have a login of Plenum's. `wasLinked` is true if the folder has been linked to
 * its own Vault. Only containers from before that show that Airflow never read it.
 */
export async function unconnectedCompose(
  folder: string,
  wasLinked: boolean,
  options: CloneOptions,
): Promise<Unconnected | undefined> {
  const project = new Project(folder, locateAirflow(folder, options)[0], options)
  try {
    const stack = await stackOf(project, options.signal)
    const containers = stack.containers.filter(({ service }) => service !== VAULT_SERVICE)
    const airflow = containers.filter((one) => componentOf(one) !== undefined)
    const isConnected = airflow.length === 0 ? wasLinked : airflow.some((one) => roleFoldersOf(one).length > 0)
    return isConnected ? undefined : { project, stack: { ...stack, containers } }
  } catch (error) {
    if (!(error instanceof ImportError)) throw error
    const hint = error.hint ?? 'if Airflow runs here, make sure that `docker ps` works for this user'
    return wasLinked
      ? undefined
      : { project, stack: { message: `the containers: ${error.message}`, hint, isBlocking: false } }
  }
}

export type Host = Unconnected | { readonly project: Project; readonly isConnected: true }

/** Only root can ask systemd for a service's settings. */
export async function systemdAirflow(): Promise<Workload[]> {
  return process.getuid?.() === 0 && isSystemdHost() ? runningServices() : []
}

/** Returns undefined if `plenum adopt` should adopt the project in the usual way. @throws {CommandError} */
export async function hostToAdopt(
  path: string,
  options: CloneOptions & Pick<SurveyOptions, 'vaultAddress' | 'login' | 'wired' | 'skip'>,
): Promise<Host | undefined> {
  const folder = projectFolder(path, options)
  const { vaultAddress, login, wired, skip, environment } = options
  if ((vaultAddress ?? login ?? wired ?? skip) !== undefined || !existsSync(join(folder, HUB_FILE))) return undefined
  const { hub, target, served, run } = openHub({ ...options, hub: folder }, silent, 'unchecked')
  if (target.kind !== 'remote' || target.airflowAuth !== undefined) return undefined
  const [deployment, other] = locateAirflow(folder, options)
  if (other !== undefined || deployment.kind === 'helm') return undefined
  const project = new Project(folder, deployment, options)
  if (findInPlace(project, options) !== undefined) return undefined
  const isUsed = (name: string): boolean => existsSync(dirname(run.credentials(name, 'airflow').folder))
  const names = [...hub.environments.keys()]
  if (!project.hasContainers) {
    // The folder in which a project was adopted, or has been used, has a folder for logins.
    if (names.some(isUsed) || (hub.entries.length === 0 && (await systemdAirflow()).length === 0)) return undefined
    const hasJoined = existsSync(`/etc/${hostUnitName('airflow', hub.name, environment)}`)
    return hasJoined ? { project, isConnected: true } : { project, stack: undefined }
  }
  if (hub.airflow.compose !== true) return undefined
  if (served?.environment !== environment) return unconnectedCompose(folder, served !== undefined, options)
  // Developers use the hub's local Vault, and a host never has.
  const local = names.filter((name) => hub.environments.get(name)?.kind !== 'remote')
  const isHost = served.host !== undefined || (local.length > 0 && !local.some(isUsed))
  return isHost && deployment.kind === 'compose' ? { project, isConnected: true } : undefined
}
