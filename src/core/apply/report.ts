/** The report of an executed plan: one result per change, in plan order. */
import type { Address, Change, ResourceKind } from '../plan/index.ts'
import { VaultError } from '../../vault/index.ts'

/**
 * The outcome of one change.
 * - `applied`: the change is in Vault, with Plenum's metadata. `loss` describes any history that a moved entry lost.
 * - `drifted`: Vault changed after the plan was made. Nothing was overwritten, and a new plan is needed.
 * - `failed`: `error` is the cause. If `version` and `reason` are set, the change was partly applied.
 * - `skipped`: the change was not started. `reason` explains why.
 */
export type Outcome =
  | {
      readonly status: 'applied'
      readonly version?: number | undefined
      readonly loss?: string | undefined
      readonly lockoutStaysOn?: string | undefined
    }
  | { readonly status: 'drifted'; readonly reason: string }
  | {
      readonly status: 'failed'
      readonly error: Error
      readonly version?: number | undefined
      readonly reason?: string | undefined
    }
  | { readonly status: 'skipped'; readonly reason: string }

export interface ChangeResult {
  readonly kind: ResourceKind
  readonly address: Address
  readonly action: Change['action']
  readonly status: Outcome['status']
  /** The entry version that was written. */
  readonly version?: number | undefined
  /** Describes any older versions or settings that were lost when the entry was moved. */
  readonly loss?: string | undefined
  /** Plenum disables Vault's user lockout on a new auth method. If that failed, this is the reason. */
  readonly lockoutStaysOn?: string | undefined
  readonly error?: Error | undefined
  readonly reason?: string | undefined
}

export interface ApplyReport {
  readonly results: readonly ChangeResult[]
}

export const DRIFTED_MEANWHILE: Outcome = {
  status: 'drifted',
  reason: 'changed in Vault after the plan was made: run the plan again',
}

/** Converts a thrown value into an outcome with a printable error. A check-and-set conflict is reported as drift. */
export function failed(error: unknown, done: { readonly version?: number; readonly reason?: string } = {}): Outcome {
  if (error instanceof VaultError && error.code === 'vault-cas-mismatch') return DRIFTED_MEANWHILE
  const shown = error instanceof Error ? error : new Error('a non-Error value was thrown', { cause: error })
  return { status: 'failed', error: shown, ...done }
}
