/** An Airflow in the containers of Docker Compose or the Astro CLI. Containers are entered, but never started. */
import { resolve } from 'node:path'
import type { ComposeLocation } from '../../hub/index.ts'
import { realPath } from '../runtime/consent-records.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { containerPython, HIDDEN_SETTINGS } from './container-python.ts'
import { chooseContainers } from './containers.ts'
import { DOCKER_ERRORS, listContainers } from './docker.ts'
import { launchEnv } from './launch-env.ts'
import { blocked, findInstalled, launchedWorkload } from './launcher.ts'
import { deployedLocation } from './location.ts'
import { isInCheckout, ownerOf } from './owner.ts'
import type { FoundWorkloads } from './workload.ts'

export async function findComposeWorkloads(
  open: OpenHub,
  location: ComposeLocation,
  { project, signal }: { readonly project?: string | undefined; readonly signal: AbortSignal },
): Promise<FoundWorkloads> {
  const program = findInstalled('docker', open)
  if (program === undefined)
    return blocked(
      'failed',
      'docker not found on PATH',
      "run this command on the machine that has Airflow's containers",
    )
  const env = launchEnv(open)
  const containers = await listContainers(program, env, signal)
  if (!Array.isArray(containers)) return { workloads: [], obstacles: [containers] }
  const others = [...open.hub.environments].flatMap(([name, target]) =>
    name === open.environment ? [] : (deployedLocation(target)?.compose ?? []),
  )
  const { chosen, obstacles } = chooseContainers(containers, {
    owner: ownerOf(open),
    location: withRealPaths(open, location),
    others: others.map((one) => withRealPaths(open, one)),
    isInCheckout: (folder) => isInCheckout(open, folder),
    team: project,
  })
  const starts = new Map(containers.map(({ id, entrypoint, command }) => [id, `${entrypoint} ${command}`]))
  const workloads = chosen.map(({ id, ...identity }) =>
    launchedWorkload(identity, {
      program,
      args: ['exec', '--interactive', id, ...containerPython(starts.get(id))],
      env,
      knownErrors: [HIDDEN_SETTINGS, ...DOCKER_ERRORS],
      hint: `check that \`docker exec ${id.slice(0, 12)} airflow version\` works, or list Airflow's services in airflow_location.compose.services`,
    }),
  )
  return { workloads, obstacles }
}

function withRealPaths({ hub }: OpenHub, location: ComposeLocation): ComposeLocation {
  return { ...location, files: location.files?.map((file) => realPath(resolve(realPath(hub.folder), file))) }
}
