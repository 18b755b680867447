/**
 * Connects `plenum ui` to the Vault of one environment. The Vault's address is looked up on the first request. It is
 * looked up again after an embedded server starts or stops, because another program may have taken the server's old
 * port.
 *
 * The `VAULT_*` variables describe a single Vault, so they apply only to the selected environment.
 */
import { createHash } from 'node:crypto'
import {
  type Hub,
  isConfined,
  locationUnder,
  oidcRole,
  peopleMount,
  prefixOf,
  type VaultTarget,
} from '../../hub/index.ts'
import { DEPLOYMENT_VARIABLE } from '../../hub/access/job-account.ts'
import { readVaultEnvironment, Relay } from '../../vault/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { BorrowedStore } from '../../core/runtime/embedded/borrowed-store.ts'
import type { Unlisted } from '../../core/runtime/embedded/embedded.ts'
import { locateVault } from '../../core/runtime/endpoint.ts'
import type { Observer } from '../../core/runtime/observer.ts'
import { type OpenHub, runOf } from '../../core/runtime/open-hub.ts'
import { envSourceOf } from '../../core/runtime/process-env.ts'
import { readServerFile } from '../../core/runtime/embedded/server-file.ts'
import { hasStore } from '../../core/runtime/store-location.ts'
import { usesEmbedded, usesService, usesLocalVault } from '../../core/runtime/with-vault.ts'
import type { UiEnvironment } from '../../hub/formats/ui-format.ts'
import { findServiceStore } from '../../core/runtime/service/store.ts'
import { addressAt } from '../../core/runtime/embedded/ports.ts'
import { proxyOf } from '../../vault/proxy.ts'
import type { Endpoint } from '../../core/runtime/endpoint-type.ts'

export type Vaults = ReadonlyMap<string, EnvironmentVault>

const RECHECK_MS = 10_000

interface Connection {
  readonly relay: Relay
  readonly endpoint: Endpoint
}

export interface ConnectedVault extends Connection {
  /** The hub, opened for this environment. */
  readonly hub: OpenHub
  /**
   * A temporary server inside this process that stands in for the stopped embedded server. Undefined if none is in use.
   */
  readonly server: Unlisted | undefined
}

/**
 * Creates an `EnvironmentVault` for each environment. If `isLocal` is true, a temporary server inside this process
 * stands in for any embedded server that is stopped.
 */
export function vaultsOf(chosen: OpenHub, isLocal: boolean, observer: Observer): Vaults {
  const variables = Object.entries(chosen.env.all()).filter(([name]) => !/^(?:VAULT|BAO|PLENUM_VAULT)_/.test(name))
  // The proxy belongs to this machine's network, not to one Vault.
  const proxy = proxyOf(chosen.env.all())?.reveal()
  const env = envSourceOf({ processEnv: { ...Object.fromEntries(variables), VAULT_PROXY_ADDR: proxy } })
  // A pod has only its own environment's CA, and staging's ingress must not lead to production's Vault.
  const served = [...chosen.hub.environments].filter(
    ([name]) => name === chosen.environment || !chosen.env.get(DEPLOYMENT_VARIABLE),
  )
  return new Map(
    served.map(([environment, target]) => {
      const isChosen = environment === chosen.environment
      const hub = isChosen
        ? chosen
        : { ...chosen, hub: hubAt(chosen.hub, target), environment, target, run: runOf(chosen, environment), env }
      return [environment, new EnvironmentVault(hub, isLocal, observer)]
    }),
  )
}

/**
 * Returns the hub with another environment's names and folders. A request gets the entries for its
 * environment later, so that an error in one environment's overrides does not stop the web UI.
 */
function hubAt(hub: Hub, target: VaultTarget): Hub {
  const prefix = prefixOf(target)
  return prefix === hub.prefix ? hub : { ...hub, ...locationUnder(hub, prefix), prefix, entries: [] }
}

export async function closeVaults(vaults: Vaults): Promise<void> {
  await Promise.all([...vaults.values()].map((vault) => vault.close()))
}

export class EnvironmentVault {
  readonly hub: OpenHub
  /** See `UiEnvironment.id`. */
  readonly id: string
  /**
   * A hash of the Vault's location and TLS settings. Two processes have the same hash if they connect to the same Vault
   * with the same TLS settings.
   */
  readonly fingerprint: string
  readonly #env: NodeJS.ProcessEnv
  readonly #isLocal: boolean
  readonly #store: BorrowedStore | undefined
  #checked: { readonly at: number; readonly result: Promise<unknown> } | undefined
  #known: { readonly address: string; readonly connection: Promise<Connection> } | undefined

  constructor(hub: OpenHub, isLocal: boolean, observer: Observer) {
    this.hub = hub
    this.#isLocal = isLocal
    this.#store = isLocal && usesEmbedded(hub) ? new BorrowedStore(hub, observer) : undefined
    this.#env = { ...hub.env.all() }
    const { token: _, proxy, ...given } = readVaultEnvironment(this.#env)
    const declared = hub.target.kind === 'remote' ? hub.target : undefined
    const place = usesEmbedded(hub)
      ? hub.run.home
      : usesService(hub)
        ? ['service', hub.hub.folder]
        : [given.address ?? declared?.address, given.namespace ?? declared?.namespace]
    this.id = digest([hub.hub.name, hub.environment, place])
    // The fingerprint is stored, so it must not depend on the proxy's password.
    const route = proxy?.reveal().split('@').at(-1)
    this.fingerprint = usesLocalVault(hub) ? this.id : digest([this.id, { ...given, proxy: route }])
  }

  describe(): UiEnvironment {
    const kind = isConfined(this.hub.target) ? 'confined' : this.hub.target.kind
    const { hub, environment } = this.hub
    return {
      name: environment,
      address: this.#address(),
      id: this.id,
      kind,
      store: this.#storeState(),
      userpass: peopleMount(hub),
      oidcRole: oidcRole(hub),
    }
  }

  /**
   * Connects to the Vault and runs `work`.
   * @throws {CommandError | VaultUsageError} if no embedded server is available or a setting is invalid
   */
  async use<T>(work: (vault: ConnectedVault) => Promise<T>): Promise<T> {
    const reach = async (server?: Unlisted): Promise<ConnectedVault> => {
      const hub = { ...this.hub, borrowed: server && { address: server.address, storeId: server.storeId } }
      return { ...(await this.#connect(hub)), hub, server }
    }
    if (usesService(this.hub)) await this.#requireService()
    const store = hasStore(this.hub.run.home) ? this.#store : undefined
    if (store === undefined) return work(await reach())
    const isListed = readServerFile(this.hub.run) !== undefined
    const running = isListed ? await reach().catch(unlessStopped) : undefined
    return running === undefined ? store.use(async (server) => work(await reach(server))) : work(running)
  }

  async close(): Promise<void> {
    await this.#store?.close()
    await this.#disconnect()
  }

  /** No file shows that Docker has stopped the service, so ask again. Docker is slow, so requests share a check. */
  async #requireService(): Promise<void> {
    if (this.#checked === undefined || performance.now() - this.#checked.at > RECHECK_MS)
      this.#checked = { at: performance.now(), result: locateVault(this.hub, this.#env) }
    await this.#checked.result.catch((error: unknown) => {
      this.#checked = undefined
      throw error
    })
  }

  #storeState(): UiEnvironment['store'] {
    if (this.#isLocal && usesService(this.hub)) return findServiceStore(this.hub) === undefined ? 'none' : 'exists'
    return this.#store && (hasStore(this.hub.run.home) ? 'exists' : 'none')
  }

  #address(): string {
    if (usesService(this.hub)) {
      const store = findServiceStore(this.hub)
      return store === undefined ? 'service' : addressAt(store.port)
    }
    const { target, run } = this.hub
    const declared = target.kind === 'remote' ? target.address : readServerFile(run)?.address
    return readVaultEnvironment(this.#env).address ?? declared ?? 'embedded'
  }

  #connect(hub: OpenHub): Promise<Connection> {
    const address = hub.borrowed?.address ?? this.#address()
    if (this.#known?.address === address) return this.#known.connection
    const connection: Promise<Connection> = this.#disconnect()
      .then(() => locateVault(hub, this.#env))
      .then((found) => ({ relay: new Relay(found.connection), endpoint: found }))
      .catch((error: unknown) => {
        if (this.#known?.connection === connection) this.#known = undefined
        throw error
      })
    this.#known = { address, connection }
    return connection
  }

  async #disconnect(): Promise<void> {
    const known = this.#known
    this.#known = undefined
    // Ignore a failure to connect. The error was already reported to the request that tried to open the connection.
    const [result] = await Promise.allSettled([known?.connection])
    if (result.status === 'fulfilled') await result.value?.relay.close()
  }
}

function unlessStopped(error: unknown): undefined {
  if (!(error instanceof CommandError && error.code === 'embedded-not-running')) throw error
}

function digest(parts: unknown[]): string {
  return createHash('sha256').update(JSON.stringify(parts)).digest('hex').slice(0, 32)
}
