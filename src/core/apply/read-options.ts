/** The options for reading the actual state from Vault. */
import type { Bound } from '../../base/concurrency/index.ts'
import type { Hub, HubAccess } from '../../hub/index.ts'
import type { Address, Desired } from '../plan/index.ts'
import type { FingerprintKey } from '../../base/sensitive/index.ts'

export interface ReadActualOptions {
  readonly hub: Hub
  readonly access: HubAccess
  /** The same as for `desiredState`. */
  readonly key: FingerprintKey
  readonly desired: readonly Desired[]
  /** Requests under way at once. */
  readonly concurrency: Bound
  /**
   * What becomes of things that `desired` does not have. `ignored`: entries are not looked at. `{ project }`: only entries
   * of this project are read, and no policy or role but those of `access`; what `hub` declares for other projects is not
   * looked at. Default `read`.
   */
  readonly undeclared?: 'read' | 'ignored' | { readonly project: string } | undefined
  /**
   * Whether numbers of secrets keep their exact text. For secrets from another Vault, whose desired values have it too.
   * Default false.
   */
  readonly exactNumbers?: boolean | undefined
  /** The declared entries that the operator has ordered to be taken from the team that has their id. Default: none. */
  readonly handOver?: ReadonlySet<Address> | undefined
  /** Counts the entries that were read. */
  readonly onProgress?: ((done: number, total: number) => void) | undefined
  readonly signal?: AbortSignal | undefined
}
