/**
 * Runs work that needs a hub's Vault. If the environment's embedded server does not run, it is started for this work
 * and stopped afterwards. Work that only reads gets a copy of the store in memory instead, which needs no port.
 */
import { existsSync } from 'node:fs'
import type { VaultClient } from '../../vault/index.ts'
import type { OpenHub } from './open-hub.ts'
import { addressAt, atAnyPort, settlePort } from './ports.ts'
import { findRunning } from './running.ts'
import { type Endpoint, endpointOf, notRunning } from './endpoint.ts'
import { checkNamespace } from './ignored-namespace.ts'
import { type Observer, warn } from './observer.ts'
import { connect, type Job } from './connect.ts'
import { asTemporary } from './temporary-server.ts'
import { withClient } from '../../vault/with-client.ts'

export interface VaultWork<T> {
  readonly hub: OpenHub
  /** The port of the embedded server, when it has to be started. Default: where it listened before, if that is free. */
  readonly port?: number | undefined
  readonly observer: Observer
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

/** Whether a stopped server is normal. Otherwise `plenum up` is meant to keep it running. */
function isOnDemand({ hub, environment, stores }: OpenHub): boolean {
  return hub.store !== undefined || environment !== stores.first
}

/**
 * For `plan` and `apply`. In a pipeline that forgets `-e`, they would succeed on a new store that nobody reads.
 * @throws {CommandError}
 */
export async function requireStore(hub: OpenHub): Promise<void> {
  if (!isOnDemand(hub) && !existsSync(hub.run.vault) && (await mustStart({ hub }))) throw notRunning(hub)
}

/** For checks of what Airflow gets, which would pass on a server that Airflow cannot reach. @throws {CommandError} */
export async function checkServing(hub: OpenHub, observer: Observer): Promise<void> {
  if (!(await mustStart({ hub }))) return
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

/** Not if VAULT_ADDR is set, because then every command but `up` uses that Vault. */
async function mustStart({ hub, env = hub.env.all() }: Pick<VaultWork<unknown>, 'hub' | 'env'>): Promise<boolean> {
  const { VAULT_ADDR } = env
  if (hub.target.kind !== 'embedded' || (VAULT_ADDR !== undefined && VAULT_ADDR !== '')) return false
  return (await findRunning(hub.run)) === undefined
}
