/** Lets an operation report its changes instead of making them, for `--dry-run`. */

/** Receives a change as an imperative phrase, such as `write plenum.yaml`. */
export type Preview = (change: string) => void

export interface PreviewOptions {
  /** If set, nothing is changed, and each change is passed to this function instead. */
  readonly preview?: Preview | undefined
}
