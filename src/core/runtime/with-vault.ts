/**
 * Runs a function that needs the hub's Vault. If the embedded server is stopped, it is started for the duration of the
 * call. A read-only function gets an in-memory copy of the store instead, so no port is opened. For the compose service,
 * see service/start.ts.
 */
import { existsSync } from 'node:fs'
import { CommandError } from '../../base/findings/failure.ts'
import type { VaultClient } from '../../vault/index.ts'
import type { OpenHub } from './open-hub.ts'
import { addressAt, atAnyPort, settlePort } from './ports.ts'
import { findRunning } from './running.ts'
import { type Endpoint, endpointOf, notRunning } from './endpoint.ts'
import { checkNamespace } from './ignored-namespace.ts'
import { type Observer, warn } from './observer.ts'
import { isOnDemand } from './on-demand.ts'
import { connect, type Job, loginSource, usesOwnRole } from './connect.ts'
import { checkStore, findMissingStore } from './missing-store.ts'
import { findServiceStore } from './service/store.ts'
import { requireStoreConsent } from './store-location.ts'
import { asTemporary } from './temporary-server.ts'
import { inTurn, isOthersTurn } from './turn.ts'
import { hasWritten, noteWritten } from './written.ts'
import { withClient } from '../../vault/with-client.ts'
import { checkEnvironment, type Connected, type Intent } from './check-environment.ts'
import { refreshEnvFiles } from '../env-files/refresh.ts'

export interface VaultWork<T> {
  readonly hub: OpenHub
  /** The port to use if the embedded server must be started. Default: its previous port, if that is free. */
  readonly port?: number | undefined
  readonly observer: Observer
  /** Cancels waiting for another command that is using a stopped server's store. */
  readonly signal?: AbortSignal | undefined
  /**
   * By default, Plenum creates an empty embedded store if none exists. With `always`, a missing store is an error.
   * `unless-new` is like `always`, except for a new hub: one that `plenum init` created and that has no remote Vault.
   */
  readonly needsStore?: 'always' | 'unless-new' | undefined
  /** Set if the work does not write to Vault. Default false. */
  readonly readOnly?: boolean | undefined
  /** How strictly the environment is checked. Default: `read` with `readOnly`, otherwise `write`. */
  readonly intent?: Intent | undefined
  /** A running Vault that the caller has already located. */
  readonly endpoint?: Endpoint | undefined
  /** Runs before `work`, if this command started the embedded server or writes with the service's machine login. */
  readonly prepare?: ((client: VaultClient) => Promise<void>) | undefined
  /** The role to log in as if the server is already running. Default: the operator. */
  readonly as?: Job | undefined
  /** Replaces `connect` as the way to create a client when the server is already running. */
  readonly enter?: ((endpoint: Endpoint) => VaultClient | undefined) | undefined
  /** The environment to read the `VAULT_*` variables from. Default: the hub's environment variables. */
  readonly env?: NodeJS.ProcessEnv
  readonly work: (endpoint: Endpoint, client: VaultClient) => Promise<T>
}

export async function withVault<T>(options: VaultWork<T>): Promise<T> {
  const { hub, observer, env, readOnly = false } = options
  // `onlyToken` means that Plenum is acting for another user. Never start a server in that case, because `work` would
  // run with a root token instead of the user's token.
  if (hub.onlyToken !== undefined || options.endpoint !== undefined) return onRunning(options)
  if (usesService(hub, env)) return onService(options)
  // If another command holds the store's lock, that command may stop the server at any moment. Do not rely on the
  // server in that case.
  const isServed = !usesEmbedded(hub, env) || (!isOthersTurn(hub) && !(await mustStart(options)))
  if (isServed) return onRunning(options)
  if (!isOthersTurn(hub)) requireStore(options)
  if (readOnly) return onStarted(options)
  // Check for a missing store before taking the lock, because taking the lock recreates the store's parent folders.
  if (findMissingStore(hub)?.isError === true) checkStore(hub, observer)
  return inTurn(hub, options, async () => ((await mustStart(options)) ? onStarted(options) : onRunning(options)))
}

/**
 * Returns whether the command uses the embedded server. If VAULT_ADDR is set, every command except `up` uses that Vault
 * instead.
 */
export function usesEmbedded(hub: OpenHub, { VAULT_ADDR = '' }: NodeJS.ProcessEnv = hub.env.all()): boolean {
  return hub.target.kind === 'embedded' && VAULT_ADDR === ''
}

/** Like `usesEmbedded`, for the compose service. */
export function usesService(hub: OpenHub, { VAULT_ADDR = '' }: NodeJS.ProcessEnv = hub.env.all()): boolean {
  return hub.target.kind === 'service' && VAULT_ADDR === ''
}

export function usesLocalVault(hub: OpenHub): boolean {
  return usesEmbedded(hub) || usesService(hub)
}

async function onService<T>(options: VaultWork<T>): Promise<T> {
  const { hub, observer, signal, needsStore, as, env } = options
  const readOnly = options.readOnly === true || options.intent === 'read'
  checkStore(hub, observer)
  if (findServiceStore(hub) === undefined) {
    const hasRemote = [...hub.hub.environments.values()].some(({ kind }) => kind === 'remote')
    const isRequired = needsStore === 'always' || (needsStore === 'unless-new' && hasRemote)
    if (isRequired && !isOthersTurn(hub)) throw notRunning(hub)
    if (readOnly) return onStarted({ ...options, readOnly })
  }
  const work: VaultWork<T>['work'] = async (endpoint, client) => {
    if (!readOnly && as === undefined && loginSource(hub, endpoint, env) === 'embedded') await options.prepare?.(client)
    return options.work(endpoint, client)
  }
  const { withService } = await import('./service/start.ts')
  return withService(hub, { observer, signal, readOnly }, (endpoint) => onRunning({ ...options, endpoint, work }))
}

async function onStarted<T>(options: VaultWork<T>): Promise<T> {
  const embedded = await start(options)
  try {
    return await embedded.asRoot(async (client) => {
      await options.prepare?.(client)
      return doWork(options, embedded.endpoint, client)
    })
  } finally {
    await embedded.close()
  }
}

async function onRunning<T>(options: VaultWork<T>): Promise<T> {
  const { hub, as, enter, env, observer, signal, readOnly = false, intent = readOnly ? 'read' : 'write' } = options
  const endpoint = options.endpoint ?? (await endpointOf(hub, env))
  const client = enter?.(endpoint) ?? connect(hub, { as: as ?? 'operator', endpoint, env })
  return withClient(client, async () => {
    await checkVault({ ...hub, endpoint, client, observer, signal }, intent, as)
    return doWork(options, endpoint, client)
  })
}

/** The checks that open every session. Call it directly only for a client that `withVault` cannot own. */
export async function checkVault(session: Connected, intent: Intent, as?: Job): Promise<void> {
  const { endpoint, client, observer } = session
  await checkNamespace(session, endpoint, client, observer)
  // A job's own credentials were issued for this environment, and `connect` sends them to no other server.
  if (as === undefined || !usesOwnRole(session, as, endpoint)) await checkEnvironment(session, intent)
}

async function doWork<T>({ hub, work, observer }: VaultWork<T>, endpoint: Endpoint, client: VaultClient): Promise<T> {
  // Before a service has a store, reads use an empty embedded one.
  const local = hub.target.kind === 'service' ? 'the OpenBao service' : 'the embedded store'
  const address = endpoint.kind === 'embedded' && endpoint.connection.local !== undefined ? local : endpoint.address
  observer.tell({ kind: 'connected', environment: hub.environment, address })
  try {
    return await work(endpoint, client)
  } finally {
    await noteWritten(hub.hub, client, observer)
    if (hasWritten(client)) await refreshEnvFiles(hub, client, observer)
  }
}

/**
 * Throws if `needsStore` is set and the embedded store does not exist. This catches a pipeline that forgot `-e`, which
 * would otherwise succeed against a new, empty store that nobody reads.
 */
function requireStore({ hub: open, needsStore, observer }: Omit<VaultWork<unknown>, 'work'>): void {
  if (needsStore === undefined || existsSync(open.run.vault) || open.environment !== open.stores.first) return
  const isNamed = open.hub.store !== undefined
  const others = [...open.hub.environments].filter(([, { kind }]) => kind === 'remote').map(([name]) => `-e ${name}`)
  if (needsStore === 'unless-new' && isNamed && others.length === 0) return
  checkStore(open, observer)
  const { message, hint } = notRunning(open)
  const hints = [
    isNamed ? 'nothing is stored on this machine yet: start with `plenum add`, `plenum run` or `plenum up`' : hint,
    ...(others.length === 0 ? [] : [`to use another environment, pass ${others.join(' or ')}`]),
  ]
  throw new CommandError('embedded-not-running', message, { hint: hints.join('\n') })
}

/**
 * Checks that the embedded server is running. A stopped server is an error, or a warning if the server normally starts
 * on demand.
 *
 * Without this check, Plenum would test Airflow's lookups against a temporary server. The tests would pass, even though
 * Airflow has no server to connect to.
 * @throws {CommandError}
 */
export async function checkServing(hub: OpenHub, observer: Observer): Promise<void> {
  if (usesService(hub)) await endpointOf(hub)
  if (!(await mustStart({ hub }))) return
  requireStoreConsent(hub)
  if (!isOnDemand(hub)) throw notRunning(hub)
  warn(
    observer,
    'the embedded server is not running, so Plenum is checking its data on disk instead',
    'Airflow can read secrets only while `plenum run` or `plenum up` is running the server',
  )
}

async function start({ hub, port, observer, readOnly = false }: Omit<VaultWork<unknown>, 'work'>) {
  const { serveInMemoryCopy, startEmbedded } = await import('./embedded.ts')
  if (readOnly) return serveInMemoryCopy(hub, observer)
  const usual = await settlePort(hub, undefined, observer)
  const startAt = async (at: number) => asTemporary(hub, await startEmbedded(hub, at, observer))
  const embedded = await (port === undefined ? atAnyPort(usual, startAt) : startAt(port))
  return { ...embedded, endpoint: { ...embedded.endpoint, airflowAddress: addressAt(usual) } }
}

async function mustStart({ hub, env }: Pick<VaultWork<unknown>, 'hub' | 'env'>): Promise<boolean> {
  return usesEmbedded(hub, env) && (await findRunning(hub.run)) === undefined
}
