/** What came of a plan that was carried out: one result for each change, in the plan's order. */
import type { Address, Change, ResourceKind } from '../plan/index.ts'
import { VaultError } from '../../vault/index.ts'

/**
 * - `applied`: it is in Vault, and marked as Plenum's. `loss` says what a moved entry lacks of its history.
 * - `drifted`: Vault was no longer as the plan saw it. Nothing was overwritten; plan again.
 * - `failed`: `error` says why. With `version` and `reason` a part of it was done.
 * - `skipped`: not begun. `reason` says why.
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
  /** The version of an entry that was written. */
  readonly version?: number | undefined
  /** The older versions and settings that a moved entry lacks. */
  readonly loss?: string | undefined
  /** Why lockout could not be turned off on a new auth method. */
  readonly lockoutStaysOn?: string | undefined
  readonly error?: Error | undefined
  readonly reason?: string | undefined
}

export interface ApplyReport {
  readonly results: readonly ChangeResult[]
}

export const DRIFTED_MEANWHILE: Outcome = {
  status: 'drifted',
  reason: 'somebody wrote it after the plan was made: plan again',
}

/** Anything that was thrown, as an error that can be shown. A lost race is drift. */
export function failed(error: unknown, done: { readonly version?: number; readonly reason?: string } = {}): Outcome {
  if (error instanceof VaultError && error.code === 'vault-cas-mismatch') return DRIFTED_MEANWHILE
  const shown = error instanceof Error ? error : new Error('something that is no error was thrown', { cause: error })
  return { status: 'failed', error: shown, ...done }
}
