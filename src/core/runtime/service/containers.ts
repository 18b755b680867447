/** Finds and removes containers by their labels, without reading any compose file. */
import { CommandError } from '../../../base/findings/failure.ts'
import { waitUntil } from '../../../base/system/wait-until.ts'
import { type Container, LABELS, listContainers } from '../../docker/containers.ts'
import { type Docker, runDocker } from '../../docker/run.ts'
import { orUnavailable } from './docker.ts'
import { SERVICE_PORTS } from './names.ts'
import type { ServiceStore } from './store.ts'

const REMOVAL_MS = 30_000

export async function storeContainers(docker: Docker, storeId: string): Promise<Container[]> {
  return orUnavailable(await listContainers(docker, `${LABELS.store}=${storeId}`))
}

/** Returns the containers of all compose projects, newest first. */
export async function composeContainers(docker: Docker): Promise<Container[]> {
  return orUnavailable(await listContainers(docker, LABELS.name))
}

/** Returns the store's container that holds the store's port. Without one, any program could be listening there. */
export async function findPublisher(
  docker: Docker,
  { id, port }: Pick<ServiceStore, 'id' | 'port'>,
): Promise<Container | undefined> {
  const published = `127.0.0.1:${port}->${SERVICE_PORTS.host}/tcp`
  return (await storeContainers(docker, id)).find(({ isRunning, ports }) => isRunning && ports.includes(published))
}

/** Stops and removes the store's containers, and returns whether any was running. @throws {CommandError} */
export async function removeContainers(
  docker: Docker,
  storeId: string,
  keep: (container: Container) => boolean = () => false,
): Promise<boolean> {
  const find = async () => (await storeContainers(docker, storeId)).filter((one) => !keep(one))
  const found = await find()
  if (found.length === 0) return false
  const ids = found.map(({ id }) => id)
  // Both commands fail for a container that is removing itself, so only the list afterwards counts.
  await runDocker(docker, ['stop', ...ids])
  await runDocker(docker, ['rm', '--force', ...ids])
  const [left] = await waitUntil({ waitMs: REMOVAL_MS, signal: docker.signal }, find, ({ length }) => length === 0)
  if (left === undefined) return found.some(({ isRunning }) => isRunning)
  throw new CommandError('service-failed', "cannot remove the OpenBao service's container", {
    hint: `run \`docker rm --force ${left.id}\``,
  })
}
