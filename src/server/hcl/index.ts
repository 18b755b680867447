/**
 * Parses HCL1 and its JSON form into one syntax tree with source positions. Used for policies and for the server
 * configuration, but independent of either schema.
 */
import { parseHcl } from './hcl.ts'
import { isJsonForm, parseJsonForm } from './json-form.ts'
import type { SyntaxObject } from './syntax.ts'

/** Parses HCL1 or JSON, detecting the format from the first non-whitespace character. @throws {HclSyntaxError} */
export function parseSyntax(source: string): SyntaxObject {
  return isJsonForm(source) ? parseJsonForm(source) : parseHcl(source)
}

export {
  HclSyntaxError,
  MAX_DEPTH,
  type Position,
  type SyntaxEntry,
  type SyntaxNode,
  type SyntaxObject,
} from './syntax.ts'
