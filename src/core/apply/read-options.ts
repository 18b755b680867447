/** The options for reading the actual state from Vault. */
import type { ConcurrencyLimit } from '../../base/concurrency/index.ts'
import type { Hub, HubAccess } from '../../hub/index.ts'
import type { Address, Desired } from '../plan/index.ts'
import type { FingerprintKey } from '../../base/sensitive/index.ts'
import type { SecretData } from '../../vault/index.ts'

export interface ReadActualOptions {
  readonly hub: Hub
  readonly access: HubAccess
  /** The fingerprint key. Must be the key that was passed to `desiredState`. */
  readonly key: FingerprintKey
  readonly desired: readonly Desired[]
  /** The maximum number of concurrent requests. */
  readonly concurrency: ConcurrencyLimit
  /**
   * What to read from Vault in addition to `desired`.
   * - `read` (default): undeclared entries are read too.
   * - `ignored`: undeclared entries are not read.
   * - `{ project }`: only this project's entries and the policies and roles in `access` are read. Entries that `hub`
   *   declares for other projects are skipped.
   */
  readonly undeclared?: 'read' | 'ignored' | { readonly project: string } | undefined
  /**
   * Whether to keep numbers exactly as written, such as `1.0`. Default false. Set this when importing from another
   * Vault. Such an import reads exact numbers from the source, and both sides of a comparison must be read the same
   * way.
   */
  readonly exactNumbers?: boolean | undefined
  /**
   * The declared entries that the operator has chosen to transfer between teams. Each entry moves from the team that
   * stores it now to the team that declares it. Default: none.
   */
  readonly handOver?: ReadonlySet<Address> | undefined
  /** Set for a developer's own store, whose entries follow the checked-out branch. Default false. */
  readonly isPrivate?: boolean | undefined
  /** Called with the data of each entry that is read, so that a health check need not read it again. */
  readonly onValue?: ((path: string, data: SecretData) => void) | undefined
  /** Called with the number of entries read so far. */
  readonly onProgress?: ((done: number, total: number) => void) | undefined
  readonly signal?: AbortSignal | undefined
}
