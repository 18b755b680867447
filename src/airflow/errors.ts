/**
 * The error for a connection that cannot be read from, or written as, one of Airflow's forms (URI, JSON).
 *
 * Invariant: a message names the form and the place (field, key), and never holds a piece of the text: any piece of a
 * connection URI may be part of its password. The one exception is the name of a query parameter.
 */

export type AirflowFormatErrorCode =
  /** Text that Airflow would not take for a connection URI. */
  | 'airflow-uri'
  /** Text that Airflow would not take for a connection as JSON. */
  | 'airflow-json'
  /** `extra` is not a JSON object. */
  | 'airflow-extra'
  /** A connection that no URI can express. */
  | 'airflow-uri-inexpressible'

export class AirflowFormatError extends Error {
  override readonly name = 'AirflowFormatError'
  readonly code: AirflowFormatErrorCode
  readonly connId: string
  /** The fix, where it is more specific than the one for the code. */
  readonly hint: string | undefined

  constructor(code: AirflowFormatErrorCode, connId: string, message: string, hint?: string) {
    super(`connection ${JSON.stringify(connId)}: ${message}`)
    this.code = code
    this.connId = connId
    this.hint = hint
  }
}
