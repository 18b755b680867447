/**
 * The error thrown if parsing or formatting a connection fails, either as a URI or as JSON.
 *
 * Invariant: a message identifies the format and the field or key. It never quotes the input, because any part of a
 * connection URI could belong to the password. As the only exception, a message may name a query parameter.
 */

export type AirflowFormatErrorCode =
  /** Airflow would not accept the input as a connection URI. */
  | 'airflow-uri'
  /** Airflow would not accept the input as a JSON connection. */
  | 'airflow-json'
  /** `extra` is not a JSON object. */
  | 'airflow-extra'
  /** The connection cannot be represented as a URI. */
  | 'airflow-uri-inexpressible'

export class AirflowFormatError extends Error {
  override readonly name = 'AirflowFormatError'
  readonly code: AirflowFormatErrorCode
  readonly connId: string
  /** A suggested fix that is more specific than the default hint for the error code. */
  readonly hint: string | undefined

  constructor(code: AirflowFormatErrorCode, connId: string, message: string, hint?: string) {
    super(`connection ${JSON.stringify(connId)}: ${message}`)
    this.code = code
    this.connId = connId
    this.hint = hint
  }
}
