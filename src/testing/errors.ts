/**
 * The error for incorrect use of the test server. Errors from other parts of Plenum (plenum.yaml, Vault) are thrown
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

/** An error from the test server. Its message may contain paths, ids and roles, but never a secret value. */
export class TestServerError extends Error {
  override readonly name = 'TestServerError'
  readonly code: TestServerErrorCode

  constructor(code: TestServerErrorCode, message: string, options?: ErrorOptions) {
    super(message, options)
    this.code = code
  }
}
