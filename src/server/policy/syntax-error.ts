import type { Position } from '../hcl/index.ts'

/**
 * Thrown when a policy cannot be parsed. Clients see the message with the prefix `failed to parse policy: `. The `line`
 * and `column` fields always give the position. The message follows Vault's wording, which includes the position only
 * for some errors.
 */
export class PolicySyntaxError extends Error {
  readonly code = 'policy-syntax'
  readonly line: number
  readonly column: number

  constructor(message: string, at: Position, options?: ErrorOptions) {
    super(message, options)
    this.line = at.line
    this.column = at.column
  }
}

/** The maximum size of a policy's source. */
export const MAX_POLICY_BYTES = 1_048_576
