/** The reasons for rejecting a snapshot. Every error message includes what to do next. */
import { CodedError } from '../../base/findings/coded-error.ts'
export type SnapshotErrorCode =
  /** The file is truncated, modified or not a snapshot. */
  | 'snapshot-damaged'
  /** The file appears intact, but is a snapshot of a different kind of store. */
  | 'snapshot-foreign'
  /** The snapshot was written by a newer version of Plenum. */
  | 'snapshot-version'
  | 'snapshot-too-large'
  /**
   * The snapshot does not match this store's keys. Either it needs different unseal keys, or it failed authentication.
   */
  | 'snapshot-other-seal'

export class SnapshotError extends CodedError<SnapshotErrorCode> {}

export function damaged(what: string, cause?: unknown): SnapshotError {
  const text = `the file is damaged or is not a snapshot: ${what}. Nothing was changed. Try another copy of the file`
  return new SnapshotError('snapshot-damaged', text, cause === undefined ? undefined : { cause })
}
