/** Tells this checkout's containers from the others on the engine. Runs none of the project's code. */
import { resolve } from 'node:path'
import { isInside, realPath } from '../../base/system/programs.ts'
import { inspectContainers, type InspectedContainer } from '../docker/inspect.ts'
import { isInCheckout, isProject } from '../docker/project.ts'
import { type DockerProblem, findDocker } from '../docker/run.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { launchEnv } from './launch-env.ts'
import { formerFolder } from '../runtime/served.ts'

/** Returns the containers of all environments, also stopped ones, but not those of `docker compose run`. */
export async function findCheckoutContainers(
  open: OpenHub,
  signal: AbortSignal,
): Promise<InspectedContainer[] | DockerProblem> {
  const docker = findDocker(open.hub.folder, launchEnv(open), signal)
  const all = 'cause' in docker ? docker : await inspectContainers(docker)
  if ('cause' in all) return all
  const declared = [...open.hub.environments.values()].flatMap((one) => one.airflowLocation?.compose?.files?.[0] ?? [])
  return all.filter(
    ({ project, mounts }) =>
      isInCheckout(open.hub, project.folder) ||
      isLeftBehind(open, { project }) ||
      declared.some((file) => isProject(project, { files: [resolve(open.hub.folder, file)] })) ||
      mounts.some(({ source }) => isInRunFolder(open, source)),
  )
}

/** Whether the container was started before the checkout was moved. It would not survive a restart. */
export function isLeftBehind({ hub }: OpenHub, { project }: Pick<InspectedContainer, 'project'>): boolean {
  const former = formerFolder(hub.folder)
  return former !== undefined && isInside(former, project.folder)
}

export function describeLeftBehind(
  open: OpenHub,
  containers: readonly InspectedContainer[],
): { readonly message: string; readonly hint: string } | undefined {
  const project = containers.find((one) => one.isRunning && isLeftBehind(open, one))?.project
  return (
    project && {
      message: `containers from ${project.folder} are still running, but that folder was moved`,
      hint: `to keep their volumes, add COMPOSE_PROJECT_NAME=${project.name} to .env, then run \`docker compose up -d --force-recreate\``,
    }
  )
}

/** Checks that `path`, which may be deleted, is in the hub's `.plenum`. */
export function isInRunFolder({ hub, run }: OpenHub, path: string): boolean {
  return [run.path, resolve(realPath(hub.folder), '.plenum')].some(
    (folder) => isInside(folder, path) || isInside(folder, realPath(path)),
  )
}
