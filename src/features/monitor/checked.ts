/** The result of one check of the monitor. */
import type { Sample } from './model/metrics.ts'

export interface Checked {
  /** Absent if nothing could be seen. The last ones stay then. */
  readonly samples?: readonly Sample[]
  /** What could not be seen. With any of these the check has failed, and its samples still count. */
  readonly gaps?: readonly string[]
}
