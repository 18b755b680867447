import type { FindingCode } from '../../base/findings/index.ts'
import { CodedError } from '../../base/findings/coded-error.ts'

export type Failure =
  | 'refused'
  | 'host'
  | 'timeout'
  | 'login'
  /** The server does not accept logins from this client address. */
  | 'origin'
  | 'locked'
  | 'expired'
  | 'password-policy'
  | 'unknown'
  | 'tls'
  /** TLS is required, but the server does not support it. */
  | 'no-tls'
  | 'permission'
  | 'tables'
  | 'columns'
  | 'busy'
  | 'read-only'
  | 'lost'
  | 'changed'

/**
 * Thrown if Airflow's database or its connection settings cannot be used, for example because the URL is wrong, the
 * server is not found or the tables are not Airflow's. The code is `import-…` or `finish-row-changed`.
 */
export class AirflowDatabaseError extends CodedError<FindingCode> {
  override readonly name = 'AirflowDatabaseError'
  /** The kind of failure, if the driver's error was recognised. */
  failure: Failure | undefined
}
