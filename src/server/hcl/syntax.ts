/** The syntax tree shared by HCL1 and its JSON form, with source positions. It is independent of any schema. */

/** A source position. Line and column start at 1, and columns are counted in UTF-16 code units. */
export interface Position {
  readonly line: number
  readonly column: number
}

export interface SyntaxEntry {
  readonly key: string
  readonly at: Position
  readonly value: SyntaxNode
}

/**
 * A node of the syntax tree. Objects preserve entry order and duplicate keys, so two `path "a"` blocks are two rules. A
 * labelled block `path "a" { … }` becomes an object `path` that contains an object `a`, as in the JSON form.
 */
export type SyntaxNode =
  | { readonly kind: 'string'; readonly value: string; readonly at: Position }
  | { readonly kind: 'number'; readonly text: string; readonly at: Position }
  | { readonly kind: 'boolean'; readonly value: boolean; readonly at: Position }
  | { readonly kind: 'null'; readonly at: Position }
  | { readonly kind: 'list'; readonly items: readonly SyntaxNode[]; readonly at: Position }
  | SyntaxObject

export interface SyntaxObject {
  readonly kind: 'object'
  readonly entries: readonly SyntaxEntry[]
  readonly at: Position
}

/**
 * Thrown when the input is neither valid HCL1 nor valid JSON. `line` and `column` always hold the position. The message
 * includes the position only if Vault's message for the same error includes it.
 */
export class HclSyntaxError extends Error {
  readonly code = 'hcl-syntax'
  readonly line: number
  readonly column: number

  constructor(message: string, at: Position) {
    super(message)
    this.line = at.line
    this.column = at.column
  }
}

export function malformed(message: string, at: Position): HclSyntaxError {
  return new HclSyntaxError(`at ${at.line}:${at.column}: ${message}`, at)
}

/** The maximum nesting depth of objects and lists. Real policies need four levels. */
export const MAX_DEPTH = 100
