/**
 * The error for a wrong use of the test server. Errors of other parts of Plenum (plenum.yaml, Vault) are thrown
 * unchanged.
 */
export type TestServerErrorCode =
  | 'testing-audit'
  | 'testing-call'
  | 'testing-clock'
  | 'testing-failure'
  | 'testing-hub'
  | 'testing-role'
  | 'testing-secrets'

/** Its messages name paths, ids and roles, never a value. */
export class TestServerError extends Error {
  override readonly name = 'TestServerError'
  readonly code: TestServerErrorCode

  constructor(code: TestServerErrorCode, message: string, options?: ErrorOptions) {
    super(message, options)
    this.code = code
  }
}
