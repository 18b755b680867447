import type { FindingCode } from './catalogue.ts'

/** A position in a file. Lines and columns start at 1. */
export interface FilePosition {
  /** An absolute path, or a path relative to the CI workflow's checkout folder. */
  readonly file: string
  readonly line: number
  readonly column: number
}

/** An error or warning to report to the user. It never contains a secret value. */
export interface Finding {
  /** A stable code. Pass it to `explain` to get its documentation. */
  readonly code: FindingCode
  /** An error makes the command exit with status 1, but the command still completes as much of its work as it can. */
  readonly severity: 'error' | 'warning'
  /**
   * A human-readable location, such as `.env:12`, `docker-compose.yml:14:7` or `connection row 17`. Paths appear as the
   * caller passed them.
   */
  readonly where: string
  /** The machine-readable location, if the finding is in one of the hub's own files. */
  readonly at?: FilePosition | undefined
  /** The id or name of the affected item, if there is one. */
  readonly id: string | undefined
  /** The message for this specific finding. */
  readonly text: string
  /** How to fix this specific finding. */
  readonly hint: string | undefined
}
