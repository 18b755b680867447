/**
 * Runs work that needs a hub's Vault. If the environment's embedded server does not run, it is started for this work
 * and stopped afterwards. Work that only reads gets a copy of the store in memory instead, which needs no port.
 */
import type { VaultClient } from '../../vault/index.ts'
import type { OpenHub } from './open-hub.ts'
import { addressAt, orFreePort, settlePort } from './ports.ts'
import { findRunning } from './running.ts'
import { type Endpoint, endpointOf } from './endpoint.ts'
import { checkNamespace } from './ignored-namespace.ts'
import { type Observer, warn } from './observer.ts'
import { connect, type Job } from './connect.ts'
import { withClient } from '../../vault/with-client.ts'

export interface VaultWork<T> {
  readonly hub: OpenHub
  /** The port of the embedded server, when it has to be started. Default: where it listened before, if that is free. */
  readonly port?: number | undefined
  readonly observer: Observer
  /** The work only reads, and writes nothing to Vault. Default false. */
  readonly isLook?: boolean | undefined
  /**
   * Fail if the server of the hub's first environment does not run, instead of starting it. The servers of other
   * environments are started all the same: in older versions these environments used the first one's server, and needed
   * none of their own. So is the server of a hub with `store`. Default false.
   */
  readonly needsFirst?: boolean | undefined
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
  const { hub, as = 'operator', enter, work, env } = options
  if (await mustStart(options)) {
    const embedded = await start(options)
    try {
      return await embedded.asRoot(async (client) => {
        await options.prepare?.(client)
        return work(embedded.endpoint, client)
      })
    } finally {
      await embedded.close()
    }
  }
  const endpoint = await endpointOf(hub, env)
  const client = enter?.(endpoint) ?? connect(hub, { as, endpoint, env })
  return withClient(client, async () => {
    await checkNamespace(hub, endpoint, client, options.observer)
    return work(endpoint, client)
  })
}

/** For checks of what Airflow gets. In a hub with `store` they pass on a server of their own, which Airflow cannot reach. */
export async function warnIfStopped(hub: OpenHub, observer: Observer): Promise<void> {
  if (hub.hub.store === undefined || !(await mustStart({ hub, observer }))) return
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
  const embedded = await startEmbedded(hub, port ?? (await orFreePort(usual)), observer)
  return { ...embedded, endpoint: { ...embedded.endpoint, airflowAddress: addressAt(usual) } }
}

/** Not if VAULT_ADDR is set, because then every command but `up` uses that Vault. */
async function mustStart({
  hub,
  needsFirst = false,
  env = hub.env.all(),
}: Omit<VaultWork<unknown>, 'work'>): Promise<boolean> {
  const { VAULT_ADDR } = env
  if (hub.target.kind !== 'embedded' || (VAULT_ADDR !== undefined && VAULT_ADDR !== '')) return false
  if (needsFirst && hub.environment === hub.stores.first && hub.hub.store === undefined) return false
  return (await findRunning(hub.run)) === undefined
}
