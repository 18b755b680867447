/**
 * Defines outages: failures after which sync waits and retries. An outage occurs when the database or Vault is
 * unreachable, or when many rows have disappeared. No change is lost, because sync compares the current state of
 * Airflow and Vault instead of consuming events.
 */
import { AirflowDatabaseError } from '../../../airflow/db/index.ts'
import { VaultError, type VaultErrorCode } from '../../../vault/index.ts'
import { RowsGoneError } from './bulk-deletion.ts'

export interface Outage {
  readonly side: 'database' | 'vault'
  readonly code: string
  readonly text: string
  readonly hint: string | undefined
}

/** Vault errors that affect a single entry. Any other error is treated as a Vault outage. */
const PER_ENTRY_ERRORS: ReadonlySet<VaultErrorCode> = new Set(['vault-denied', 'vault-bad-request', 'vault-too-large'])

export function isOutage({ code }: VaultError): boolean {
  return !PER_ENTRY_ERRORS.has(code)
}

/** Converts an error to an outage. Returns undefined if waiting would not help, as with a bug or an interruption. */
export function outageOf(error: unknown): Outage | undefined {
  if (error instanceof VaultError) return { side: 'vault', code: error.code, text: error.message, hint: undefined }
  if (error instanceof AirflowDatabaseError || error instanceof RowsGoneError) {
    return { side: 'database', code: error.code, text: error.message, hint: error.hint }
  }
  return undefined
}

/** The longest wait between two attempts, in ms. */
const MAX_MS = 60_000

/**
 * Returns the retry delay in ms. The upper bound doubles with each failure, and the delay is a random 50 to 100% of
 * that bound. The randomness keeps instances that failed together from retrying together. `random` is in [0, 1).
 */
export function backoff(failures: number, intervalMs: number, random: number): number {
  const longest = Math.min(MAX_MS, Math.max(intervalMs, 250) * 2 ** Math.min(failures, 16))
  return Math.round(longest / 2 + (longest / 2) * random)
}
