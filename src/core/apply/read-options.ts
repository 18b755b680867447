/** The options for reading the actual state from Vault. */
import type { ConcurrencyLimit } from '../../base/concurrency/index.ts'
import type { Hub, HubAccess } from '../../hub/index.ts'
import type { Address, Desired } from '../plan/index.ts'
import type { FingerprintKey } from '../../base/sensitive/index.ts'

export interface ReadActualOptions {
  readonly hub: Hub
  readonly access: HubAccess
  /** The fingerprint key. Must be the key that was passed to `desiredState`. */
  readonly key: FingerprintKey
  readonly desired: readonly Desired[]
  /** The maximum number of concurrent requests. */
  readonly concurrency: ConcurrencyLimit
  /**
   * How to treat objects that are not in `desired`. Default `read`.
   * - `ignored`: undeclared entries are not read.
   * - `{ project }`: only this project's entries and the policies and roles in `access` are read. Entries that `hub`
   *   declares for other projects are skipped.
   */
  readonly undeclared?: 'read' | 'ignored' | { readonly project: string } | undefined
  /**
   * Whether to keep numbers exactly as written, such as `1.0`. Set this when importing from another Vault. The imported
   * values keep their exact numbers, so the values that they are compared with must too. Default false.
   */
  readonly exactNumbers?: boolean | undefined
  /**
   * The declared entries that the operator has chosen to transfer between teams. Each entry moves from the team that
   * stores it now to the team that declares it. Default: none.
   */
  readonly handOver?: ReadonlySet<Address> | undefined
  /** Called with the number of entries read so far. */
  readonly onProgress?: ((done: number, total: number) => void) | undefined
  readonly signal?: AbortSignal | undefined
}
