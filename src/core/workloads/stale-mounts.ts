/**
 * Finds and restarts containers that mount a deleted credential folder, as after `git clean -fdx`. They keep seeing the
 * deleted folder, and `docker compose up` leaves them alone because their configuration has not changed.
 */
import { existsSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { CommandError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { isInside, realPath } from '../../base/system/programs.ts'
import { inspectContainers, isReplacedSince } from '../docker/inspect.ts'
import { dockerProblem, runDocker, SLOW_MS } from '../docker/run.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { dockerOf } from '../runtime/service/docker.ts'

export interface StaleContainer {
  readonly id: string
  /** The name of its compose service. */
  readonly service: string
  /**
   * `stop` if other mounted folders are gone too. A restart would recreate them as root, without running the init
   * service that gives them to Airflow.
   */
  readonly action: 'restart' | 'stop'
}

/** @throws {CommandError} if Docker cannot be asked */
export async function findStaleContainers(open: OpenHub, signal: AbortSignal): Promise<StaleContainer[]> {
  const containers = await inspectContainers(dockerOf(open, signal))
  if (!Array.isArray(containers))
    throw new CommandError('service-unavailable', containers.message, { hint: containers.hint })
  const credentials = dirname(open.run.credentials(open.environment, 'airflow').folder)
  const own = join(realPath(open.hub.folder), relative(open.hub.folder, credentials))
  return containers
    .filter(({ isRunning }) => isRunning)
    .map((one) => ({
      ...one,
      staleMounts: one.mounts
        .map(({ source }) => source)
        .filter((path) => !existsSync(path) || isReplacedSince(path, one.startedAt)),
    }))
    .filter(({ staleMounts }) => staleMounts.some((path) => isInside(own, realPath(path))))
    .map(
      ({ id, service, staleMounts }): StaleContainer => ({
        id,
        service: visible(service),
        action: staleMounts.every((path) => existsSync(path) || isInside(own, realPath(path))) ? 'restart' : 'stop',
      }),
    )
    .sort((a, b) => a.service.localeCompare(b.service))
}

/** Returns why its action failed, or undefined. Waits for as long as the container's own grace period. */
export async function releaseMounts(
  open: OpenHub,
  { id, action }: StaleContainer,
  signal: AbortSignal,
): Promise<string | undefined> {
  const result = await runDocker(dockerOf(open, signal), [action, id], SLOW_MS)
  return result.failure && visible(dockerProblem(`docker ${action}`, result).message)
}
