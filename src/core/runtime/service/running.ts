/**
 * Finds the running service. Starts nothing, and sends no credential.
 *
 * Invariant: Docker confirms that the store's container holds the port before the first credential is sent, and before
 * each later login of the operator or a job. Another program can take the port while a long command runs.
 */
import { CommandError } from '../../../base/findings/failure.ts'
import { waitUntil } from '../../../base/system/wait-until.ts'
import { MAX_RECORD_SIZE, readStoredFile } from '../../../base/text/index.ts'
import { health, newPace, noToken, type TokenProvider, VaultClient, VaultError } from '../../../vault/index.ts'
import { withClient } from '../../../vault/with-client.ts'
import type { Endpoint } from '../endpoint-type.ts'
import { type OpenHub } from '../open-hub.ts'
import { addressAt } from '../embedded/ports.ts'
import { isOwnTurn } from '../embedded/turn.ts'
import { findPublisher } from './containers.ts'
import { dockerOf } from './docker.ts'
import { hasCertificates } from './files.ts'
import { SERVICE_ADDRESS } from './names.ts'
import { checkServiceStore } from './problems.ts'
import { findServiceStore, readStoreRecord, type ServiceStore, writeStoreRecord } from './store.ts'
import { plenum } from '../../../base/findings/command-line.ts'

/** Generous, because the service may be starting together with Airflow. */
export const START_MS = 90_000
const REQUEST_MS = 15_000
/** How old Docker's answer may be at the first login. A command that waited for the user in between asks again. */
const CONFIRMED_MS = 1000

/** Returns the store's endpoint without checking what listens there. */
export function serviceEndpoint({ id, port, caFile }: ServiceStore): Endpoint {
  const address = addressAt(port)
  return {
    kind: 'service',
    address,
    source: 'plenum up',
    storeId: id,
    containers: { address: SERVICE_ADDRESS, authority: readStoredFile(caFile, MAX_RECORD_SIZE).toString() },
    namespace: undefined,
    caCertFile: undefined,
    connection: { address, pace: newPace() },
  }
}

/**
 * Returns the endpoint of the running service, and waits if it is still starting. Another command's temporary container
 * does not count, because it can stop at any moment.
 * @throws {CommandError} if Docker is unavailable, or the store is missing or another folder's
 */
export async function findRunningService(hub: OpenHub, signal?: AbortSignal): Promise<Endpoint | undefined> {
  checkServiceStore(hub)
  const store = findServiceStore(hub)
  if (store === undefined || !hasCertificates(store)) return undefined
  const docker = dockerOf(hub, signal)
  const look = async () => {
    const container = await findPublisher(docker, store)
    if (container === undefined || (container.isTemporary && !isOwnTurn(hub))) return undefined
    return { ...container, takeConfirmation: newConfirmation(), state: await serverState(store) }
  }
  const found = await waitUntil(
    { waitMs: START_MS, intervalMs: 200, signal },
    look,
    (one) => one === undefined || one.state === 'active',
  )
  if (found === undefined) return undefined
  if (found.state !== 'active')
    throw new CommandError('service-failed', `the OpenBao service is running, but is ${found.state}`, {
      hint: `see \`docker logs ${found.id}\`; to restart it, run ${plenum('down', hub.environment)}, then ${plenum('up', hub.environment)}`,
    })
  const record = readStoreRecord(hub)
  if (
    record !== undefined &&
    found.project !== undefined &&
    JSON.stringify(record.project) !== JSON.stringify(found.project)
  )
    writeStoreRecord(hub.config, { ...record, project: found.project })
  return { ...serviceEndpoint(store), takeConfirmation: found.takeConfirmation }
}

/** Uses the wall clock, because the monotonic one stops while the machine sleeps. */
function newConfirmation(): () => boolean {
  const confirmedAt = Date.now()
  let isTaken = false
  return () => {
    if (isTaken) return false
    isTaken = true
    return Math.abs(Date.now() - confirmedAt) < CONFIRMED_MS
  }
}

export type ServerState = 'unreachable' | 'uninitialised' | 'sealed' | 'starting' | 'active'

export async function serverState({ port }: ServiceStore): Promise<ServerState> {
  const client = new VaultClient({ address: addressAt(port), tokens: noToken, timeoutMs: REQUEST_MS, maxRetries: 0 })
  try {
    const { initialized, sealed, standby } = await withClient(client, health)
    if (!initialized) return 'uninitialised'
    return sealed ? 'sealed' : standby ? 'starting' : 'active'
  } catch (error) {
    if (error instanceof VaultError) return 'unreachable'
    throw error
  }
}

/** Makes each login to the service fail unless Docker confirms the port. Changes nothing for another Vault. */
export function onConfirmedPort(hub: OpenHub, endpoint: Endpoint, tokens: TokenProvider): TokenProvider {
  const { kind, storeId: id, address, takeConfirmation } = endpoint
  if (kind !== 'service') return tokens
  const port = Number(new URL(address).port || 80)
  const confirm = async (): Promise<void> => {
    if (id === undefined || address !== addressAt(port)) throw serviceNotRunning(hub)
    if (takeConfirmation?.() === true) return
    if ((await findPublisher(dockerOf(hub), { id, port })) === undefined) throw serviceNotRunning(hub)
  }
  return {
    invalidate: (used) => tokens.invalidate(used),
    token: (transport) =>
      tokens.token({ address, login: (...request) => confirm().then(() => transport.login(...request)) }),
  }
}

export function serviceNotRunning(hub: OpenHub): CommandError {
  return new CommandError('service-not-running', `the OpenBao service for ${hub.environment} is not running`, {
    hint: `start it with ${plenum('up', hub.environment)}`,
  })
}
