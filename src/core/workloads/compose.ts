/** An Airflow in the containers of Docker Compose or the Astro CLI. Containers are entered, but never started. */
import { resolve } from 'node:path'
import { realPath } from '../../base/system/programs.ts'
import type { ComposeLocation } from '../../hub/index.ts'
import { inspectContainers, type InspectedContainer } from '../docker/inspect.ts'
import { isInCheckout } from '../docker/project.ts'
import { type Docker, DOCKER_ERRORS, type DockerProblem, findDocker } from '../docker/run.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { containerPython, HIDDEN_SETTINGS } from './container-python.ts'
import { type ChosenContainers, chooseContainers, type ContainerSearch, componentOf } from './containers.ts'
import { launchEnv } from './launch-env.ts'
import { launchedWorkload } from './launcher.ts'
import { deployedLocation } from './location.ts'
import { ownerOf } from './owner.ts'
import type { FoundWorkloads, Workload } from './workload.ts'
import { shellQuote } from '../../base/text/shell-quote.ts'

const STOPPED = /^Error.*(?:container \w+ is (?:not running|restarting|paused)|No such container)/im

interface SearchOptions {
  readonly project?: string | undefined
  readonly signal: AbortSignal
}

interface FoundContainers extends ChosenContainers {
  readonly docker: Docker
  /** All of the engine's Compose containers. */
  readonly containers: readonly InspectedContainer[]
}

export async function findComposeWorkloads(
  open: OpenHub,
  location: ComposeLocation,
  options: SearchOptions,
): Promise<FoundWorkloads> {
  const found = await chooseComposeContainers(open, location, options)
  return 'cause' in found ? { workloads: [], obstacles: [found] } : workloadsOf(found)
}

export async function chooseComposeContainers(
  open: OpenHub,
  location: ComposeLocation,
  { project, signal }: SearchOptions,
): Promise<FoundContainers | DockerProblem> {
  const docker = findDocker(open.hub.folder, launchEnv(open), signal)
  if ('cause' in docker) return docker
  const containers = await inspectContainers(docker)
  if (!Array.isArray(containers)) return containers
  const others = [...open.hub.environments].flatMap(([name, target]) =>
    name === open.environment ? [] : (deployedLocation(target)?.compose ?? []),
  )
  const chosen = chooseContainers(containers, {
    owner: ownerOf(open),
    location: withRealPaths(open, location),
    others: others.map((one) => withRealPaths(open, one)),
    isInCheckout: (folder) => isInCheckout(open.hub, folder),
    team: project,
  })
  return { docker, containers, ...chosen }
}

export function chosenWorkloads(
  docker: Docker,
  containers: readonly InspectedContainer[],
  search: ContainerSearch,
): FoundWorkloads {
  return workloadsOf({ docker, containers, ...chooseContainers(containers, search) })
}

function workloadsOf({ docker, containers, chosen, obstacles }: FoundContainers): FoundWorkloads {
  const starts = new Map(containers.map(({ id, entrypoint, command }) => [id, `${entrypoint} ${command}`]))
  const workloads = chosen.map(({ id, ...identity }) =>
    containerWorkload(docker, identity, {
      id,
      start: starts.get(id),
      hint: `check that \`docker exec ${id.slice(0, 12)} airflow version\` works, or list Airflow's services in airflow_location.compose.services`,
    }),
  )
  const projects = new Set(
    containers.flatMap(({ id, project }) => (chosen.some((one) => one.id === id) ? project.name : [])),
  )
  const restarts = [...projects].map((name) => {
    const own = containers.filter((one) => one.project.name === name && one.isRunning && componentOf(one))
    return [
      'docker compose -p',
      ...[name, 'restart', ...new Set(own.map(({ service }) => service))].map(shellQuote),
    ].join(' ')
  })
  return { workloads, obstacles, restart: restarts.join(' && ') || undefined }
}

export function containerWorkload(
  { program, env }: Docker,
  identity: Omit<Workload, 'runPython'>,
  { id, start, hint }: { readonly id: string; readonly start: string | undefined; readonly hint: string },
): Workload {
  const args = ['exec', '--interactive', id, ...containerPython(start)]
  const knownErrors = [HIDDEN_SETTINGS, ...DOCKER_ERRORS, [STOPPED, 'not-running', 'no longer running'] as const]
  return launchedWorkload(identity, { program, args, env, knownErrors, hint })
}

function withRealPaths({ hub }: OpenHub, location: ComposeLocation): ComposeLocation {
  return { ...location, files: location.files?.map((file) => realPath(resolve(realPath(hub.folder), file))) }
}
