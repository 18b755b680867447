import type { FindingCode } from '../../base/findings/index.ts'

/**
 * Airflow's database, or the settings that lead to it, cannot be used: wrong URL, no such server, tables of another
 * program.
 */
export class AirflowDatabaseError extends Error {
  override readonly name = 'AirflowDatabaseError'
  /** `import-…`, or `finish-row-changed`. */
  readonly code: FindingCode
  readonly hint: string | undefined

  constructor(code: FindingCode, message: string, options: { readonly hint?: string; readonly cause?: unknown } = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause })
    this.code = code
    this.hint = options.hint
  }
}
