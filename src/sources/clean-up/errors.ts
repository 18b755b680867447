/** Errors that abort a whole clean-up or undo. The codes are stable, and messages never contain a secret value. */
import { CodedError } from '../../base/findings/coded-error.ts'

export type FinishErrorCode =
  /** A file changed after the plan was made. Thrown by `FileAccess.replace`. */
  | 'finish-file-changed'
  /** The undo record contains rows from Airflow's database, but no database was specified. */
  | 'finish-no-database'
  /** The undo record's rows came from a different database than the one specified. */
  | 'finish-other-database'
  /** Another undo record already has this id. */
  | 'finish-undo-taken'
  /** No undo record has this id. */
  | 'finish-undo-unknown'
  /** The undo record in Vault is incomplete, or has a format that this version does not support. */
  | 'finish-undo-broken'
  /** Another process is currently executing or undoing the same clean-up. */
  | 'finish-busy'

export class FinishError extends CodedError<FinishErrorCode> {
  override readonly name = 'FinishError'
}
