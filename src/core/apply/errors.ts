/**
 * The errors of carrying out a plan, mostly about a value that cannot be put together. Their codes are stable. No
 * message holds a value.
 */
import { CodedError } from '../../base/findings/coded-error.ts'

export type ApplyErrorCode =
  /** A `prompt` value is needed and there is nobody to ask. */
  | 'apply-no-prompt'
  /** The answer to a `prompt` was empty. */
  | 'apply-empty-answer'
  /** What a `vault` reference points at does not exist. */
  | 'apply-no-source'
  /** What a `vault` reference points at cannot stand in this field. */
  | 'apply-source-type'
  /** The plan names something that the hub given with it does not declare. */
  | 'apply-other-hub'
  /** What `generate` asks for cannot be made. */
  | 'apply-alphabet'

export class ApplyError extends CodedError<ApplyErrorCode> {
  override readonly name = 'ApplyError'
}
