import type { FindingCode } from '../../base/findings/index.ts'
import { CodedError } from '../../base/findings/coded-error.ts'

export type Failure =
  | 'refused'
  | 'host'
  | 'timeout'
  | 'login'
  /** The login is refused because of where it comes from. */
  | 'origin'
  | 'locked'
  | 'expired'
  | 'password-policy'
  | 'unknown'
  | 'tls'
  /** TLS is required, and the server does not offer it. */
  | 'no-tls'
  | 'permission'
  | 'tables'
  | 'columns'
  | 'busy'
  | 'read-only'
  | 'lost'
  | 'changed'

/**
 * Airflow's database, or the settings that lead to it, cannot be used: wrong URL, no such server, tables of another
 * program. The code is `import-…` or `finish-row-changed`.
 */
export class AirflowDatabaseError extends CodedError<FindingCode> {
  override readonly name = 'AirflowDatabaseError'
  /** Set if a driver's error was recognised. */
  failure: Failure | undefined
}
