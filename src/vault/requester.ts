/** What the typed functions of this folder need to reach a Vault. `VaultClient` is one, and the web UI has its own. */
import type { Bound } from '../base/concurrency/index.ts'
import type { VaultRequestOptions } from './client-options.ts'
import type { VaultMethod } from './errors.ts'
import type { VaultAnswer } from './refusals.ts'

export interface VaultRequester {
  readonly address: string
  /** How many requests may be under way at once. */
  readonly pace: Bound
  /** Whether `writeSecret` writes again after a lost response when nothing has changed. */
  readonly repeatsCheckedWrites: boolean
  /**
   * `path` is below `/v1/` and percent-encoded. Resolves for a 2xx, and for a 404 without error messages.
   * @throws {VaultError}
   */
  request(method: VaultMethod, path: string, options?: VaultRequestOptions): Promise<VaultAnswer>
}
