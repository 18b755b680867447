import type { FindingCode } from '../../base/findings/index.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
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
 * Thrown if Plenum cannot use Airflow's database or its connection settings. Typical causes are a wrong URL, an
 * unreachable server, or tables that do not belong to Airflow. The code is `import-…` or `finish-row-changed`.
 */
export class AirflowDatabaseError extends CodedError<FindingCode> {
  override readonly name = 'AirflowDatabaseError'
  /** The kind of failure, if the driver's error was recognised. */
  failure: Failure | undefined
  /** The driver's own message, which may quote a secret. */
  driverMessage: Sensitive<string> | undefined
}
