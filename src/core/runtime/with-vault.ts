/**
 * Runs work that needs a hub's Vault. If the environment's embedded server does not run, it is started for this work
 * and stopped afterwards. Work that only reads gets a copy of the store in memory instead, which needs no port.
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
import { connect, type Job } from './connect.ts'
import { checkStore, findMissingStore } from './missing-store.ts'
import { requireStoreConsent } from './store-location.ts'
import { asTemporary } from './temporary-server.ts'
import { inTurn, isOthersTurn } from './turn.ts'
import { noteWritten } from './written.ts'
import { withClient } from '../../vault/with-client.ts'

export interface VaultWork<T> {
  readonly hub: OpenHub
  /** The port of the embedded server, when it has to be started. Default: where it listened before, if that is free. */
  readonly port?: number | undefined
  readonly observer: Observer
  /** Ends the wait for another command that uses a stopped server's store. */
  readonly signal?: AbortSignal | undefined
  /**
   * Refuses to begin with an empty store. `unless-new` allows it in a hub made by `init` that has no other Vault, where
   * the work may be one of the first commands.
   */
  readonly needsStore?: 'always' | 'unless-new' | undefined
  /** The work only reads, and writes nothing to Vault. Default false. */
  readonly isLook?: boolean | undefined
  /** Runs before the work, if the embedded server was started for it. */
  readonly prepare?: ((client: VaultClient) => Promise<void>) | undefined
  /** Who logs in to a server that runs already. Default: the operator. */
  readonly as?: Job | undefined
  /** Makes the client for such a server instead of `connect`. */
  readonly enter?: ((endpoint: Endpoint) => VaultClient | undefined) | undefined
  /** Has the `VAULT_*` variables that count. Default: the hub's. */
  readonly env?: NodeJS.ProcessEnv
  readonly work: (endpoint: Endpoint, client: VaultClient) => Promise<T>
}

export async function withVault<T>(options: VaultWork<T>): Promise<T> {
  const { hub, observer, env, isLook = false } = options
  // Work on a server that is started here runs as root.
  if (hub.onlyToken !== undefined) return onRunning(options)
  // A server that runs in another command's turn may stop at any moment.
  const isServed = !usesEmbedded(hub, env) || (!isOthersTurn(hub) && !(await mustStart(options)))
  if (isServed) return onRunning(options)
  if (!isOthersTurn(hub)) requireStore(options)
  if (isLook) return onStarted(options)
  // Before the turn creates folders in place of a store that has vanished.
  if (findMissingStore(hub)?.isError === true) checkStore(hub, observer)
  return inTurn(hub, options, async () => ((await mustStart(options)) ? onStarted(options) : onRunning(options)))
}

/** Not if VAULT_ADDR is set, because then every command but `up` uses that Vault. */
export function usesEmbedded(hub: OpenHub, { VAULT_ADDR = '' }: NodeJS.ProcessEnv = hub.env.all()): boolean {
  return hub.target.kind === 'embedded' && VAULT_ADDR === ''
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
  const { hub, as, enter, env, observer } = options
  const endpoint = await endpointOf(hub, env)
  const client = enter?.(endpoint) ?? connect(hub, { as: as ?? 'operator', endpoint, env })
  return withClient(client, async () => {
    await checkNamespace(hub, endpoint, client, observer)
    return doWork(options, endpoint, client)
  })
}

async function doWork<T>({ hub, work, observer }: VaultWork<T>, endpoint: Endpoint, client: VaultClient): Promise<T> {
  try {
    return await work(endpoint, client)
  } finally {
    await noteWritten(hub.hub, client, observer)
  }
}

/** In a pipeline that forgets `-e`, the work would succeed on a new, empty store that nobody reads. */
function requireStore({ hub: open, needsStore, observer }: Omit<VaultWork<unknown>, 'work'>): void {
  if (needsStore === undefined || existsSync(open.run.vault) || open.environment !== open.stores.first) return
  const isNamed = open.hub.store !== undefined
  const others = [...open.hub.environments].filter(([, { kind }]) => kind === 'remote').map(([name]) => `-e ${name}`)
  if (needsStore === 'unless-new' && isNamed && others.length === 0) return
  checkStore(open, observer)
  const { message, hint } = notRunning(open)
  const hints = [
    isNamed ? 'nothing is stored on this machine yet: begin with `plenum add`, `plenum run` or `plenum up`' : hint,
    ...(others.length === 0 ? [] : [`for another environment, add ${others.join(' or ')}`]),
  ]
  throw new CommandError('embedded-not-running', message, { hint: hints.join('\n') })
}

/** For checks of what Airflow gets, which would pass on a server that Airflow cannot reach. @throws {CommandError} */
export async function checkServing(hub: OpenHub, observer: Observer): Promise<void> {
  if (!(await mustStart({ hub }))) return
  requireStoreConsent(hub)
  if (!isOnDemand(hub)) throw notRunning(hub)
  warn(
    observer,
    'the embedded server is not running, so this checks its store',
    'Airflow can read it only under `plenum run` or after `plenum up`',
  )
}

async function start({ hub, port, observer, isLook = false }: Omit<VaultWork<unknown>, 'work'>) {
  const { lookInto, startEmbedded } = await import('./embedded.ts')
  if (isLook) return lookInto(hub, observer)
  const usual = await settlePort(hub, undefined, observer)
  const startAt = async (at: number) => asTemporary(hub, await startEmbedded(hub, at, observer))
  const embedded = await (port === undefined ? atAnyPort(usual, startAt) : startAt(port))
  return { ...embedded, endpoint: { ...embedded.endpoint, airflowAddress: addressAt(usual) } }
}

async function mustStart({ hub, env }: Pick<VaultWork<unknown>, 'hub' | 'env'>): Promise<boolean> {
  return usesEmbedded(hub, env) && (await findRunning(hub.run)) === undefined
}
