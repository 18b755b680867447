/**
 * The way from the page to the Vault of one environment. It is found with the first request, and again when an embedded
 * server has started or stopped: another program may have that port by then.
 *
 * The `VAULT_*` variables describe one Vault, so they count for the chosen environment alone.
 */
import { createHash } from 'node:crypto'
import { readVaultEnvironment, Relay } from '../../vault/index.ts'
import { locateVault } from '../../core/runtime/endpoint.ts'
import { type OpenHub, runOf } from '../../core/runtime/open-hub.ts'
import { readServerFile } from '../../core/runtime/server-file.ts'

interface Way {
  readonly relay: Relay
  readonly hasCertificate: boolean
}

export function vaultsOf(chosen: OpenHub): ReadonlyMap<string, EnvironmentVault> {
  return new Map(
    [...chosen.hub.environments].map(([environment, target]) => {
      const run = runOf(chosen, environment)
      const env = environment === chosen.environment ? { ...chosen.env.all() } : {}
      return [environment, new EnvironmentVault({ ...chosen, environment, target, run }, env)]
    }),
  )
}

export class EnvironmentVault {
  /** See `UiEnvironment.id`. */
  readonly id: string
  readonly #hub: OpenHub
  readonly #env: NodeJS.ProcessEnv
  #known: (Way & { readonly address: string }) | undefined
  #search: Promise<Way> | undefined

  constructor(hub: OpenHub, env: NodeJS.ProcessEnv) {
    this.#hub = hub
    this.#env = env
    const { target } = hub
    const given = readVaultEnvironment(env)
    const declared = target.kind === 'remote' ? target : undefined
    const place = [given.address ?? declared?.address ?? hub.run.home, given.namespace ?? declared?.namespace]
    this.id = createHash('sha256')
      .update(JSON.stringify([hub.hub.name, hub.environment, place]))
      .digest('hex')
      .slice(0, 32)
  }

  address(): string {
    const { target, run } = this.#hub
    const declared = target.kind === 'remote' ? target.address : readServerFile(run)?.address
    return readVaultEnvironment(this.#env).address ?? declared ?? 'embedded'
  }

  /** @throws {CommandError | VaultUsageError} if the embedded server does not run, or a setting cannot be used */
  async way(): Promise<Way> {
    const address = this.address()
    if (this.#known?.address === address) return this.#known
    this.#search ??= this.#find(address).finally(() => {
      this.#search = undefined
    })
    return this.#search
  }

  async close(): Promise<void> {
    const known = this.#known
    this.#known = undefined
    await known?.relay.close()
  }

  async #find(address: string): Promise<Way> {
    await this.close()
    const { connection } = await locateVault(this.#hub, this.#env)
    this.#known = { address, relay: new Relay(connection), hasCertificate: connection.clientCert !== undefined }
    return this.#known
  }
}
