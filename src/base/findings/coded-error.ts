/**
 * The base class for errors with a stable code. `describeFailure` shows the error's own hint, or falls back to the hint
 * in the catalogue.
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
