import type { AdaptiveLimit } from '../../base/concurrency/index.ts'
import type { VaultTarget } from '../../hub/index.ts'
import type { VaultClientOptions } from '../../vault/index.ts'

/** The address and connection settings of a Vault. Contains no token. */
export interface Endpoint {
  readonly kind: VaultTarget['kind']
  readonly address: string
  /**
   * The Vault address for Airflow, if it differs from `address`. Usually this is `airflow_address`. If the embedded
   * server was started just for this command, this is the address that the server has after `plenum up`.
   */
  readonly airflowAddress?: string | undefined
  /** The source of the address: `plenum.yaml`, `VAULT_ADDR` or `plenum up`. */
  readonly source: string
  /** Identifies the store of the embedded server or the compose service. Undefined for any other Vault. */
  readonly storeId: string | undefined
  /** For the compose service: its address in the project's network, and its CA certificate in PEM format. */
  readonly containers?: { readonly address: string; readonly authority: string } | undefined
  /**
   * For the compose service: returns true if Docker confirmed the port moments ago, and no login has relied on that
   * yet. Otherwise, or if this is absent, a login asks Docker again.
   */
  readonly takeConfirmation?: (() => boolean) | undefined
  readonly namespace: string | undefined
  /** The absolute path of the CA certificate (PEM), for Airflow's settings. */
  readonly caCertFile: string | undefined
  readonly connection: Omit<VaultClientOptions, 'tokens' | 'pace'> & { readonly pace: AdaptiveLimit }
}
