/** The part of `VaultClient` that the typed functions in this folder use to send requests. */
import type { ConcurrencyLimit } from '../base/concurrency/index.ts'
import type { VaultRequestOptions } from './client-options.ts'
import type { VaultMethod } from './errors.ts'
import type { VaultAnswer } from './responses.ts'

export interface VaultRequester {
  readonly address: string
  /** The maximum number of concurrent requests. */
  readonly pace: ConcurrencyLimit
  /**
   * Controls what `writeSecret` does when the response to a write is lost. If true, it reads the secret and retries the
   * write if the secret is unchanged.
   */
  readonly repeatsCheckedWrites: boolean
  /**
   * Sends a request. `path` is percent-encoded and relative to `/v1/`. Resolves for a 2xx, and for a 404 without error
   * messages.
   * @throws {VaultError}
   */
  request(method: VaultMethod, path: string, options?: VaultRequestOptions): Promise<VaultAnswer>
}

/** Returns a requester for the repairs that a command must finish even after it has lost its lease. */
export function withoutBeforeWrite(client: VaultRequester): VaultRequester {
  return {
    address: client.address,
    pace: client.pace,
    repeatsCheckedWrites: client.repeatsCheckedWrites,
    request: (method, path, options) => client.request(method, path, { ...options, skipsBeforeWrite: true }),
  }
}
