/**
 * Implements `VaultRequester` for the browser, so that the web UI can reuse CLI code. Requests use the signed-in user's
 * token.
 */
import { type Json, Sensitive } from '../../src/base/sensitive/index.ts'
import { VaultError, type VaultErrorCode, type VaultRequester } from '../../src/vault/index.ts'
import { MAX_PARALLEL_REQUESTS } from './kv.ts'
import { RequestFailure } from './request.ts'
import { requestVaultResponse } from './session.ts'

/**
 * Maps failure reasons to the `VaultError` codes that the reused CLI code expects. Other failures are rethrown as a
 * `RequestFailure`.
 */
const CODES: Partial<Record<RequestFailure['reason'], VaultErrorCode>> = {
  absent: 'vault-not-found',
  denied: 'vault-denied',
  race: 'vault-cas-mismatch',
}

export function requesterOf(env: string): VaultRequester {
  const address = `Vault in ${env}`
  return {
    address,
    pace: MAX_PARALLEL_REQUESTS,
    repeatsCheckedWrites: false,
    async request(method, path, { body, query, wrapSeconds } = {}) {
      try {
        const response: unknown = await requestVaultResponse(env, method, decodeURIComponent(path), {
          body: body instanceof Sensitive ? body.reveal() : body,
          query,
          wrapSeconds,
        })
        return { status: Object.keys(response as object).length === 0 ? 204 : 200, body: response as Json }
      } catch (error) {
        const code = error instanceof RequestFailure ? CODES[error.reason] : undefined
        if (!(error instanceof RequestFailure) || code === undefined) throw error
        const { errors = [] } = error.body ?? {}
        // A 404 without a JSON body comes from a proxy, and does not mean that the path is missing in Vault.
        if (error.reason === 'absent' && error.body !== undefined && errors.length === 0)
          return { status: 404, body: error.body as Json }
        throw new VaultError(code, error.message, { method, path, address }, { errors, cause: error })
      }
    },
  }
}
