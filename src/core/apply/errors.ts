/**
 * Errors from executing a plan, mostly for values that cannot be built. The codes are stable. Messages never contain a
 * secret value.
 */
import { CodedError } from '../../base/findings/coded-error.ts'

export type ApplyErrorCode =
  /** A `prompt` value is needed, but Plenum cannot prompt. */
  | 'apply-no-prompt'
  /** The answer to a `prompt` was empty. */
  | 'apply-empty-answer'
  /** The target of a `vault` reference does not exist. */
  | 'apply-no-source'
  /** The target of a `vault` reference is not a valid value for this field. */
  | 'apply-source-type'
  /** The plan contains an object that the given hub does not declare. */
  | 'apply-other-hub'
  /** The alphabet of a `generate` value is invalid. */
  | 'apply-alphabet'

export class ApplyError extends CodedError<ApplyErrorCode> {
  override readonly name = 'ApplyError'
}
