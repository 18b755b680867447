/** Helpers for locating a node in its syntax tree and in the source lines. */
import type { Node } from '../parser.ts'

export interface Span {
  readonly start: number
  readonly end: number
}

export interface Splice extends Span {
  readonly text: string
}

/** The start of a line before which statements can be inserted. */
export interface LineStart {
  readonly at: number
  readonly indent: string
}

const SCOPES = new Set(['function_definition', 'class_definition', 'lambda'])

export const spanOf = (node: Node): Span => ({ start: node.startIndex, end: node.endIndex })
export const field = (node: Node | null | undefined, name: string): Node | undefined =>
  node?.childForFieldName(name) ?? undefined
export const partsOf = (node: Node | null | undefined): Node[] =>
  node?.namedChildren.filter(({ type }) => type !== 'comment' && type !== 'line_continuation') ?? []
export const holds = (outer: Node | undefined, inner: Node): boolean =>
  outer !== undefined && outer.startIndex <= inner.startIndex && inner.endIndex <= outer.endIndex

/**
 * Returns the node's parent if the parent has the given `type` and holds the node in the field named by `role`, such as
 * `right`.
 */
export function parentAs(node: Node | undefined, type: string, role: string): Node | undefined {
  const parent = node?.parent
  return parent?.type === type && field(parent, role)?.id === node?.id ? parent : undefined
}

/** Returns the node's ancestors, innermost first. */
export function ancestorsOf(node: Node): Node[] {
  const all: Node[] = []
  for (let above = node.parent; above !== null; above = above.parent) all.push(above)
  return all
}

/**
 * Returns the functions, classes and lambdas whose body contains the node. Default arguments and decorators are not
 * part of the body.
 */
export const scopesOf = (node: Node): Node[] =>
  ancestorsOf(node).filter((above) => SCOPES.has(above.type) && holds(field(above, 'body'), node))

/** Returns the content of a string literal, or undefined if it has a prefix or an escape sequence. */
export const plainString = (node: Node | undefined): string | undefined =>
  node?.type === 'string' ? /^(["'])([^"'\\\r\n]*)\1$/.exec(node.text)?.[2] : undefined

export const keywordOf = (call: Node, name: string): Node | undefined =>
  field(
    partsOf(field(call, 'arguments')).find(
      (part) => part.type === 'keyword_argument' && field(part, 'name')?.text === name,
    ),
    'value',
  )

/**
 * Returns the start and indentation of the statement's line, or undefined if other code precedes the statement on that
 * line.
 */
export function lineStartOf(text: string, statement: Node): LineStart | undefined {
  const at = text.lastIndexOf('\n', statement.startIndex) + 1 || (text.startsWith('\uFEFF') ? 1 : 0)
  const indent = text.slice(at, statement.startIndex)
  const continued = /\\\r?\n$/.test(text.slice(Math.max(0, at - 3), at))
  return /^[ \t]*$/.test(indent) && !continued ? { at, indent } : undefined
}

/**
 * Returns the span of the whole lines that a statement occupies. Returns undefined if the statement shares a line with
 * other code. A trailing comment is allowed.
 */
function linesOf(text: string, statement: Node): (Span & { readonly comment: string }) | undefined {
  const start = lineStartOf(text, statement)?.at
  const rest = /^([ \t]*#[^\r\n]*)?[ \t]*(?:\r?\n|$)/.exec(text.slice(statement.endIndex))
  if (start === undefined || rest === null) return undefined
  return { start, end: statement.endIndex + rest[0].length, comment: rest[1] ?? '' }
}

/** Returns the span to delete in order to remove a statement. A trailing comment is preserved. */
export function removalOf(text: string, statement: Node): Span | undefined {
  const lines = linesOf(text, statement)
  if (lines === undefined || lines.comment === '') return lines
  return { start: statement.startIndex, end: statement.endIndex + lines.comment.indexOf('#') }
}

/** Returns where to insert a statement at the top of a function: after the docstring, above any leading comments. */
export function topOf(text: string, body: Node | undefined): LineStart | undefined {
  const [first, second] = partsOf(body)
  const documented = first?.type === 'expression_statement' && first.firstChild?.type.endsWith('string') === true
  const statement = documented ? second : first
  const start = statement && lineStartOf(text, statement)
  if (start === undefined) return undefined
  let { at } = start
  while (at > 1) {
    const above = text.lastIndexOf('\n', at - 2) + 1
    const sign = above + start.indent.length
    if (text[sign] !== '#' || body?.parent?.descendantForIndex(sign, sign + 1)?.type !== 'comment') break
    at = above
  }
  return { at, indent: start.indent }
}
