/** Barrier errors. Messages may include paths, but never values or keys. */
import { CodedError } from '../../base/findings/coded-error.ts'
export type BarrierErrorCode =
  /** The barrier is sealed, so no keys are in memory. */
  | 'barrier-sealed'
  /** The keyring cannot be decrypted with this root key. */
  | 'barrier-wrong-key'
  /** The stored data is not what the barrier wrote at that path. */
  | 'barrier-corrupt'
  /** The keyring was written by a newer version of Plenum. */
  | 'barrier-version'
  /** The active key has reached its usage limit, and a new key could not be stored in the keyring. */
  | 'barrier-exhausted'

export class BarrierError extends CodedError<BarrierErrorCode> {}

/** Builds the error for a corrupt stored entry. `why` describes the problem. */
export function corrupt(path: string, why: string): BarrierError {
  const what = `the stored entry ${JSON.stringify(path)} ${why}`
  return new BarrierError(
    'barrier-corrupt',
    `${what} (it was altered, moved or damaged): restore the store from a backup`,
  )
}
