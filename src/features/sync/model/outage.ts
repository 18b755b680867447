/**
 * The troubles that sync waits for: the database or Vault is unreachable, or a mass of rows is gone. Nothing is lost
 * meanwhile, because sync finds out what to do by comparing both sides, not by following events.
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

/** Refusals that concern one object. All others concern the whole Vault. */
const OF_ONE_OBJECT: ReadonlySet<VaultErrorCode> = new Set(['vault-denied', 'vault-bad-request', 'vault-too-large'])

export function isOutage({ code }: VaultError): boolean {
  return !OF_ONE_OBJECT.has(code)
}

/** The trouble that an error stands for. Undefined for what waiting does not mend: a bug, an interruption. */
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
 * How long to wait after so many failures, in ms. The time doubles with each, and the wait is between half and all of
 * it, so that instances that failed together do not come back together. `random` is in [0, 1).
 */
export function backoff(failures: number, intervalMs: number, random: number): number {
  const longest = Math.min(MAX_MS, Math.max(intervalMs, 250) * 2 ** Math.min(failures, 16))
  return Math.round(longest / 2 + (longest / 2) * random)
}
