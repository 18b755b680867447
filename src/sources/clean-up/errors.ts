/**
 * The errors that stop a clean-up, or the undoing of one, as a whole. Their codes are stable. No message holds a secret
 * value.
 */
import { CodedError } from '../../base/findings/coded-error.ts'

export type FinishErrorCode =
  /** A file is no longer what the plan saw. Thrown by `FileAccess.replace`. */
  | 'finish-file-changed'
  /** The record has rows and no database was given. */
  | 'finish-no-database'
  /** The rows of the record are those of another database than the one given. */
  | 'finish-other-database'
  /** Another record has this id. */
  | 'finish-undo-taken'
  /** There is no record of this id. */
  | 'finish-undo-unknown'
  /** The record in Vault is incomplete, or in a format that this version does not know. */
  | 'finish-undo-broken'
  /** Another run carries out or undoes the same record at this moment. */
  | 'finish-busy'

export class FinishError extends CodedError<FinishErrorCode> {
  override readonly name = 'FinishError'
}
