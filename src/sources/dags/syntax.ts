/**
 * Copies a syntax tree out of WebAssembly in a single pass, because every property access on a tree-sitter node is a
 * slow call into WebAssembly.
 */
import type { Node } from './parser.ts'

export interface Syntax {
  readonly type: string
  /**
   * The node's field name in its parent, such as `right` or `body`. Recorded only if the parent's type matches
   * `WITH_FIELDS`. Other nodes have null here, and are identified by their position.
   */
  readonly field: string | null
  readonly start: number
  readonly end: number
  /** The child nodes, excluding comments, keywords and punctuation. */
  readonly children: readonly Syntax[]
}

/** Nodes nested deeper than this are omitted. Python itself rejects more than 200 nested brackets. */
const MAX_DEPTH = 400
const NONE: readonly Syntax[] = []
const LEAVES = new Set(['identifier', 'integer', 'dotted_name', 'relative_import', 'string_content', 'type'])
const WITH_FIELDS = /^(?:assignment|named_expression|lambda)$|_definition$|default_parameter$|import/
const namedTypes = new Map<number, string>()

export function syntaxOf(root: Node, text: string): Syntax {
  const cursor = root.walk()
  const typeHere = (): string => {
    const id = cursor.nodeTypeId
    if (!namedTypes.has(id)) namedTypes.set(id, cursor.nodeIsNamed ? cursor.nodeType : '')
    return namedTypes.get(id) ?? ''
  }
  const copy = (type: string, field: string | null, depth: number): Syntax => {
    const { startIndex: start, endIndex: end } = cursor
    const isLeaf = type === 'string' ? !/^r?f/i.test(text.slice(start, start + 2)) : LEAVES.has(type)
    if (isLeaf || depth > MAX_DEPTH || !cursor.gotoFirstChild()) return { type, field, start, end, children: NONE }
    const children: Syntax[] = []
    const hasFields = WITH_FIELDS.test(type)
    do {
      const inner = typeHere()
      if (inner !== '' && inner !== 'comment' && inner !== 'line_continuation')
        children.push(copy(inner, hasFields ? cursor.currentFieldName : null, depth + 1))
    } while (cursor.gotoNextSibling())
    cursor.gotoParent()
    return { type, field, start, end, children }
  }
  try {
    return copy('module', null, 0)
  } finally {
    cursor.delete()
  }
}

export function part(node: Syntax | undefined, field: string): Syntax | undefined {
  return node?.children.find((child) => child.field === field)
}

/** Returns the offset of the first syntax error, if any. */
export function firstError(root: Node): number | undefined {
  if (!root.hasError) return undefined
  for (let node = root; ;) {
    const inner = node.isError ? undefined : node.children.find((child) => child.hasError)
    if (inner === undefined) return node.startIndex
    node = inner
  }
}
