/**
 * Starts and stops the service.
 *
 * Invariant: a store has one server. Plenum starts one only during its turn, after removing the store's other
 * containers. For a container that the user starts, the store's port and OpenBao's file lock do the same job.
 */
import { existsSync } from 'node:fs'
import { dockerProblem, runDocker } from '../../docker/run.ts'
import type { Endpoint } from '../endpoint.ts'
import type { OpenHub } from '../open-hub.ts'
import { canListen } from '../embedded/ports.ts'
import { inTurn, isOwnTurn, type Waiting } from '../embedded/turn.ts'
import { findServiceProject, runInProject } from './compose.ts'
import { findPublisher, removeContainers, storeContainers } from './containers.ts'
import { createStore } from './create.ts'
import { dockerOf, type Engine, prepareEngine } from './docker.ts'
import { dismissEarlierStores } from './earlier-store.ts'
import { hasCertificates, storeInServiceFile, writeServerFiles, writeServiceFile } from './files.ts'
import { VAULT_SERVICE } from './names.ts'
import { requireServicePort, unusedPort } from './port.ts'
import { checkServiceStore } from './problems.ts'
import { findRunningService, serviceEndpoint } from './running.ts'
import {
  findServiceStore,
  ownerFields,
  readStoreRecord,
  type ServiceOwner,
  type ServiceStore,
  writeStoreRecord,
} from './store.ts'
import { notStarted, withTemporaryContainer } from './temporary.ts'

export interface StartOptions extends Waiting {
  /** A new port for the store. 0 keeps the current port if it is available, and otherwise picks a free one. */
  readonly port?: number | undefined
}

/**
 * Creates the store if necessary, writes the service file, and starts the service through the project's compose files.
 * Returns undefined if the service is stopped and no compose file can start it. Do not call it inside `withVault`.
 * @throws {CommandError}
 */
export function startService(hub: OpenHub, options: StartOptions): Promise<Endpoint | undefined> {
  return inTurn(hub, options, async () => {
    const { engine, store } = await prepare(hub, options)
    return (await startInProject(hub, engine, store)) ?? findRunningService(hub, options.signal)
  })
}

/**
 * Removes the service's container, because Docker would restart a stopped one after a reboot. Returns whether it was
 * running. Needs no valid plenum.yaml.
 */
export async function stopService(hub: ServiceOwner & Pick<OpenHub, 'env'>): Promise<boolean> {
  const store = findServiceStore(hub)
  return store !== undefined && removeContainers(dockerOf(hub), store.id, ({ isTemporary }) => isTemporary)
}

/** Runs `work` while the store is served. With `readOnly`, none of the project's files is run or written. */
export async function withService<T>(
  hub: OpenHub,
  { readOnly, ...waiting }: Waiting & { readonly readOnly: boolean },
  work: (endpoint: Endpoint) => Promise<T>,
): Promise<T> {
  const running = await findRunningService(hub, waiting.signal)
  if (running !== undefined && (readOnly || isOwnTurn(hub) || storeInServiceFile(hub) === running.storeId))
    return work(running)
  // Only work on a temporary container keeps the turn.
  const outcome = await inTurn(hub, waiting, async () => {
    const { engine, store } = await prepare(hub, waiting, readOnly)
    const endpoint =
      (await findRunningService(hub, waiting.signal)) ??
      (readOnly ? undefined : await startInProject(hub, engine, store))
    if (endpoint !== undefined) return { endpoint }
    await removeContainers(engine, store.id, ({ isRunning }) => !isRunning)
    await requireServicePort(hub, store.port)
    return withTemporaryContainer(engine, store, async (reach) => {
      await reach('active')
      return { result: await work(serviceEndpoint(store)) }
    })
  })
  return 'result' in outcome ? outcome.result : work(outcome.endpoint)
}

async function prepare(
  hub: OpenHub,
  options: StartOptions,
  readOnly = false,
): Promise<{ engine: Engine; store: ServiceStore }> {
  checkServiceStore(hub)
  const engine = await prepareEngine(hub, options)
  // A store that an undone adoption left behind is not a new hub's.
  if (!existsSync(hub.hub.file)) dismissEarlierStores(hub)
  const found = findServiceStore(hub) ?? (await createStore(hub, engine))
  // A temporary container is left over from a killed command. New certificates need a new server.
  await removeContainers(engine, found.id, ({ isTemporary }) => !isTemporary && hasCertificates(found))
  const store = { ...found, port: await choosePort(hub, engine, found, options.port) }
  await writeServerFiles(store)
  if (readOnly) return { engine, store }
  if (store.port !== found.port) {
    await requireServicePort(hub, store.port)
    await removeContainers(engine, store.id)
  }
  const { id, port } = store
  writeStoreRecord(hub.config, { ...readStoreRecord(hub), id, port, state: 'ready', ...ownerFields(hub) })
  writeServiceFile(hub, store, engine)
  return { engine, store }
}

async function choosePort(hub: OpenHub, engine: Engine, store: ServiceStore, wanted = store.port): Promise<number> {
  if (wanted !== 0) return wanted
  const isAvailable = (await canListen(store.port)) || (await findPublisher(engine, store)) !== undefined
  return isAvailable ? store.port : unusedPort(hub.config)
}

async function startInProject(hub: OpenHub, engine: Engine, store: ServiceStore): Promise<Endpoint | undefined> {
  const project = await findServiceProject(hub, engine, store.id)
  if (project === undefined) return undefined
  // A container that once failed to bind its port can start again without a network, so only a working one is kept.
  const publisher = await findPublisher(engine, store)
  const kept = publisher?.project?.name === project.name ? publisher : undefined
  await removeContainers(engine, store.id, ({ id }) => id === kept?.id)
  if (kept === undefined) await requireServicePort(hub, store.port)
  // With COMPOSE_REMOVE_ORPHANS, Compose would remove the containers of files that Plenum does not know.
  const docker = { ...engine, env: { ...engine.env, COMPOSE_REMOVE_ORPHANS: 'false' } }
  const result = await runInProject(docker, project, ['up', '--detach', '--no-deps', VAULT_SERVICE])
  if (result.failure !== undefined)
    throw notStarted(dockerProblem(`docker compose up ${VAULT_SERVICE}`, result).message)
  const endpoint = await findRunningService(hub, engine.signal)
  if (endpoint !== undefined) return endpoint
  const [container] = await storeContainers(engine, store.id)
  if (container === undefined) throw notStarted('its container was removed')
  const { stdout, stderr } = await runDocker(engine, ['logs', '--tail=20', container.id])
  throw notStarted(stderr + stdout)
}
