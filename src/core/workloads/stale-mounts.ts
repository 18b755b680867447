/**
 * Finds and restarts containers whose credential folder was deleted or replaced, as by `git clean -fdx` or `up --switch`.
 * They keep seeing the old one, and `docker compose up` leaves them alone because their configuration has not changed.
 */
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { CommandError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { isInside } from '../../base/system/programs.ts'
import { type InspectedContainer, isReplacedSince } from '../docker/inspect.ts'
import { type Docker, type DockerProblem, dockerProblem, runDocker, SLOW_MS } from '../docker/run.ts'
import { MOUNTED } from '../runtime/credential-files.ts'
import { type OperationOptions, warn } from '../runtime/observer.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { dockerOf, orUnavailable } from '../runtime/service/docker.ts'
import { describeLeftBehind, findCheckoutContainers, isInRunFolder, isLeftBehind } from './checkout-containers.ts'
import { roleFoldersOf } from './containers.ts'
import { launchEnv } from './launch-env.ts'
import { repositoryRoot } from './launcher.ts'
import { ownerOf } from './owner.ts'
import { isOfOtherEnvironment } from './role-folders.ts'
import { isRelinkedSince } from '../runtime/compose-links.ts'
import { servesContainers } from '../runtime/served.ts'
import { containerEnvsOf } from '../../hub/env-vars.ts'
import { outdatedValues } from './outdated-values.ts'

export interface StaleContainer {
  readonly id: string
  /** The name of its compose service. */
  readonly service: string
  /**
   * `stop` if other mounted folders are gone too. A restart would recreate them as root, without running the init
   * service that gives them to Airflow.
   */
  readonly action: 'restart' | 'stop'
  /** True until the credential folder exists again. */
  readonly lacksFolder: boolean
}

/** @throws {CommandError} 'service-unavailable' if Docker cannot be asked */
export function staleContainers(open: OpenHub, containers: InspectedContainer[] | DockerProblem): StaleContainer[] {
  if ('cause' in containers)
    throw new CommandError('service-unavailable', containers.message, { hint: containers.hint })
  const [root, owner] = [repositoryRoot(open), ownerOf(open)]
  return containers
    .filter((one) => one.isRunning && !isLeftBehind(open, one) && !isOfOtherEnvironment(roleFoldersOf(one), owner))
    .flatMap(({ id, service, project, mounts, startedAt }): StaleContainer[] => {
      const paths = mounts.map((mount) => hostPath(open, mount))
      const own = paths.filter((path) => isInRunFolder(open, path))
      const lacksFolder = own.some((path) => !existsSync(path))
      const isSwitched = own.some((path) => path.includes('/.plenum/compose')) && isRelinkedSince(open, startedAt)
      if (!lacksFolder && !isSwitched && !own.some((path) => isReplacedSince(path, startedAt))) return []
      // A source outside the project may exist only in the engine's virtual machine.
      const near = paths.filter((path) => [root, open.hub.folder, project.folder].some((one) => isInside(one, path)))
      const action = near.every((path) => own.includes(path) || existsSync(path)) ? 'restart' : 'stop'
      return [{ id, service: visible(service), action, lacksFolder }]
    })
    .sort((a, b) => a.service.localeCompare(b.service))
}

/**
 * Call it after the files are written. Only warns of old variables, which a restart would keep.
 * @throws {CommandError} as `staleContainers` does
 */
export async function restartStaleContainers(
  open: OpenHub,
  { observer, signal }: OperationOptions,
): Promise<{ restarted: string[]; leftAlone: Record<'address' | 'message' | 'hint', string>[] }> {
  const containers = await findCheckoutContainers(open, signal)
  const stale = staleContainers(open, containers)
  const moved = describeLeftBehind(open, orUnavailable(containers))
  // The service says this when the folder takes over its store.
  if (moved !== undefined && open.target.kind !== 'service') warn(observer, moved.message, moved.hint)
  for (const env of servesContainers(open) && moved === undefined ? containerEnvsOf(open.hub) : [])
    for (const { message, hint } of outdatedValues(open, env, orUnavailable(containers))) warn(observer, message, hint)
  const docker = { ...dockerOf(open, signal), env: launchEnv(open) }
  const results = await Promise.all(stale.map(async (one) => ({ ...one, failure: await releaseMounts(docker, one) })))
  const done = results.filter(({ failure }) => failure === undefined)
  for (const { service } of done.filter(({ action }) => action === 'stop'))
    warn(observer, `stopped ${service}, whose mounted folders were deleted`, 'start it with `docker compose up -d`')
  const leftAlone = results
    .filter(({ failure }) => failure !== undefined)
    .map(({ service, failure }) => ({
      address: `container:${service}`,
      message: `mounts an earlier credential folder and could not be restarted: ${failure}`,
      hint: 'run `docker compose up -d --force-recreate`',
    }))
  return { restarted: done.flatMap(({ service, action }) => (action === 'restart' ? service : [])), leftAlone }
}

/** Returns why its action failed, or undefined. */
async function releaseMounts(docker: Docker, { id, action, lacksFolder }: StaleContainer): Promise<string | undefined> {
  if (lacksFolder && action === 'restart') return 'the folder is still missing'
  const result = await runDocker(docker, [action, id], SLOW_MS)
  return result.failure && visible(dockerProblem(`docker ${action}`, result).message)
}

/** If the engine's name for the credential folder does not say which role's it is, returns the roles' parent folder. */
function hostPath(open: OpenHub, { source, target }: InspectedContainer['mounts'][number]): string {
  if (target !== MOUNTED.target || existsSync(source)) return source
  const below = /.*\/\.plenum\/(.+)/.exec(source)?.[1]
  const path = join(open.run.path, below ?? 'compose')
  return below !== undefined || existsSync(path)
    ? path
    : dirname(open.run.credentials(open.environment, 'airflow').folder)
}
