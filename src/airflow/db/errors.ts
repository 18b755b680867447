import type { FindingCode } from '../../base/findings/index.ts'
import { CodedError } from '../../base/findings/coded-error.ts'

/**
 * Airflow's database, or the settings that lead to it, cannot be used: wrong URL, no such server, tables of another
 * program. The code is `import-…` or `finish-row-changed`.
 */
export class AirflowDatabaseError extends CodedError<FindingCode> {
  override readonly name = 'AirflowDatabaseError'
}
