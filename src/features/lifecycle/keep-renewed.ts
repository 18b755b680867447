/** Keeps the user's token valid during `plenum run`, because Airflow may run for longer than the token's lifetime. */
import { describeFailure } from '../../base/findings/failure.ts'
import type { OwnLogin } from '../../core/credentials/airflow-login.ts'
import type { Identity } from '../../core/runtime/identity.ts'
import { type Observer, warn } from '../../core/runtime/observer.ts'

const MIN_PAUSE_MS = 1000
/**
 * The maximum time between renewals. A failed renewal is how Plenum notices a revoked token, so this also limits how
 * late the user is warned.
 */
const MAX_PAUSE_MS = 30_000
const MAX_APPROLE_PAUSE_MS = 1_200_000
const RETRY_MS = 10_000

/**
 * Starts renewing the user's token and returns a function that stops the renewals. Consecutive failures produce only
 * one warning.
 */
export function keepRenewed(own: OwnLogin, observer: Observer): () => Promise<void> {
  let timer: NodeJS.Timeout | undefined
  let renewing = Promise.resolve()
  let isFailing = false
  const after = (ms: number): void => {
    timer = setTimeout(() => {
      renewing = renew()
    }, ms)
  }
  const renew = async (): Promise<void> => {
    try {
      after(pauseBefore(await own.refresh()))
      isFailing = false
    } catch (error) {
      const [problem] = describeFailure(error).problems
      if (!isFailing)
        warn(
          observer,
          `your Vault token could not be renewed, and Airflow's lookups will fail without a valid token: ${problem?.message}`,
          problem?.hint,
        )
      isFailing = true
      // Do not retry an AppRole login. Vault locks the role out after repeated logins with an invalid secret ID.
      if (own.identity.method !== 'approle') after(RETRY_MS)
    }
  }
  after(pauseBefore(own.identity))
  return async () => {
    clearTimeout(timer)
    await renewing
    clearTimeout(timer)
  }
}

/**
 * Returns the delay before the token is next refreshed. The delay is longer with AppRole, because each refresh then
 * creates a new token.
 */
function pauseBefore({ method, expiresAt = Number.POSITIVE_INFINITY }: Identity): number {
  return Math.min(
    method === 'approle' ? MAX_APPROLE_PAUSE_MS : MAX_PAUSE_MS,
    Math.max(MIN_PAUSE_MS, (expiresAt - Date.now()) / 3),
  )
}
