import type { FindingCode } from './catalogue.ts'

/** Where in a file something is wrong, counted from 1. */
export interface FilePlace {
  /** Absolute, or relative to the folder that the workflow checked out. */
  readonly file: string
  readonly line: number
  readonly column: number
}

/** One thing that is wrong, or worth knowing. It never holds a secret value. */
export interface Finding {
  /** Never changes. `explain` returns what it means. */
  readonly code: FindingCode
  /** An error makes the command exit with 1. The command still does everything else that it can. */
  readonly severity: 'error' | 'warning'
  /** For people: `.env:12`, `docker-compose.yml:14:7`, `connection row 17`. Paths as the caller gave them. */
  readonly where: string
  /** The same place for programs, if it is in one of the hub's own files. */
  readonly at?: FilePlace | undefined
  /** The id or name of what it is about, where there is one. */
  readonly id: string | undefined
  /** What happened, in this case. */
  readonly text: string
  /** How to mend it, in this case. */
  readonly hint: string | undefined
}
