/**
 * The errors that an engine, an auth method or the request pipeline can return, with their HTTP status.
 *
 * Vault formats errors in two ways, and `channel` selects one of them. A `bare` message is sent as is. A `wrapped`
 * message is sent as `1 error occurred:\n\t* text\n\n`.
 *
 * Messages are sent to clients and written to the audit log in plaintext, so they must never contain a submitted value
 * (security statement S10).
 */
const STATUS = {
  'invalid-request': 400,
  'invalid-credentials': 400,
  'permission-denied': 403,
  'unsupported-path': 404,
  'unsupported-operation': 405,
  'too-large': 413,
  'too-many-requests': 429,
  internal: 500,
  sealed: 503,
} as const

export type LogicalErrorCode = keyof typeof STATUS

/** Why a login failed. Reported to the server's operator, never to the client. */
export interface LoginFailureReason {
  /** The name of an existing role. */
  readonly role: string
  /** What was wrong with the secret ID. `unknown` means never issued, destroyed or out of uses. */
  readonly secretId: 'expired' | 'unknown'
}

export class LogicalError extends Error {
  readonly code: LogicalErrorCode
  readonly channel: 'bare' | 'wrapped'
  readonly flaw: LoginFailureReason | undefined

  constructor(
    code: LogicalErrorCode,
    text: string,
    channel: 'bare' | 'wrapped',
    options?: { readonly cause?: unknown; readonly flaw?: LoginFailureReason | undefined },
  ) {
    super(text, options)
    this.code = code
    this.channel = channel
    this.flaw = options?.flaw
  }

  get status(): number {
    return STATUS[this.code]
  }

  /** The message as sent to clients. */
  get clientText(): string {
    return this.channel === 'bare' ? this.message : wrapped(this.message)
  }
}

/** Formats a message like a Go multierror with one error: `1 error occurred:\n\t* x\n\n`. */
export function wrapped(text: string): string {
  return `1 error occurred:\n\t* ${text}\n\n`
}

/**
 * Creates a 400 error for a request that an engine understands but rejects. The message is sent as is, without the `1
 * error occurred` prefix.
 */
export function invalidRequest(text: string, options?: { readonly cause?: unknown }): LogicalError {
  return new LogicalError('invalid-request', text, 'bare', options)
}
/**
 * Creates the error for requests to a KV mount that is being upgraded to version 2. The message is the same as Vault's,
 * because clients check the message to decide whether to retry.
 */
export function upgrading(): LogicalError {
  return invalidRequest(
    'Upgrading from non-versioned to versioned data. This backend will be unavailable for a brief period and will resume service shortly.',
  )
}
/**
 * Creates a 400 error for a login with wrong credentials. Unlike an error from `invalidRequest`, this error counts
 * towards the user's lockout.
 */
export function invalidCredentials(text: string, flaw?: LoginFailureReason): LogicalError {
  return new LogicalError('invalid-credentials', text, 'bare', { flaw })
}
export function permissionDenied(): LogicalError {
  return new LogicalError('permission-denied', 'permission denied', 'wrapped')
}
export function unsupportedPath(): LogicalError {
  return new LogicalError('unsupported-path', 'unsupported path', 'wrapped')
}
export function unsupportedOperation(): LogicalError {
  return new LogicalError('unsupported-operation', 'unsupported operation', 'wrapped')
}
/**
 * Creates the error for an invalid wrapping token. The error is the same whether the token is unknown, expired, already
 * used or of another type (security statement S29).
 */
export function badWrappingToken(): LogicalError {
  return invalidRequest('wrapping token is not valid or does not exist')
}
/**
 * Creates a 500 error whose message gets the `1 error occurred` prefix. Vault responds this way to errors that have no
 * specific status, such as `role "x" does not exist`.
 */
export function internalError(text: string): LogicalError {
  return new LogicalError('internal', text, 'wrapped')
}
