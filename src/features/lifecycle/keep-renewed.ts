/** Keeps the user's login valid for the Airflow of `plenum run`, which may run for longer than a token lasts. */
import { describeFailure } from '../../base/findings/failure.ts'
import type { OwnLogin } from '../../core/credentials/airflow-login.ts'
import type { Identity } from '../../core/runtime/identity.ts'
import { type Observer, warn } from '../../core/runtime/observer.ts'

const MIN_PAUSE_MS = 1000
/** Also how soon a revoked login is reported. */
const MAX_PAUSE_MS = 30_000
const MAX_APPROLE_PAUSE_MS = 1_200_000
const RETRY_MS = 10_000

/** Returns the function that stops it. A failure is reported once, until the login works again. */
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
      if (!isFailing) warn(observer, `Airflow's lookups fail without your login: ${problem?.message}`, problem?.hint)
      isFailing = true
      // Repeating a refused secret ID would make Vault lock its role.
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

/** With AppRole, each refresh creates a token. */
function pauseBefore({ method, expiresAt = Number.POSITIVE_INFINITY }: Identity): number {
  return Math.min(
    method === 'approle' ? MAX_APPROLE_PAUSE_MS : MAX_PAUSE_MS,
    Math.max(MIN_PAUSE_MS, (expiresAt - Date.now()) / 3),
  )
}
