/**
 * The base class for errors with a stable code. If an error does not set a hint, `describeFailure` shows the default
 * hint for its code from `catalogue.ts`.
 */

export interface CodedErrorOptions {
  readonly hint?: string | undefined
  readonly cause?: unknown
}

export class CodedError<Code extends string> extends Error {
  readonly code: Code
  readonly hint: string | undefined

  constructor(code: Code, message: string, { hint, cause }: CodedErrorOptions = {}) {
    super(message, cause === undefined ? undefined : { cause })
    this.code = code
    this.hint = hint
  }
}
