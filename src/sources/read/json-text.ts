/** Serializes a `located-tree.ts` tree as JSON. Unlike `JSON.stringify`, it preserves every digit of a number. */
import type { YamlNode } from './located-tree.ts'

/**
 * Returns the JSON for an unquoted scalar that is a number, true, false or null. Returns `undefined` for a string,
 * which the caller then quotes.
 */
export type PlainReading = (text: string) => string | undefined

/** Returns an unquoted scalar unchanged. Use this for trees parsed from JSON, whose scalars need no conversion. */
export function jsonPlain(text: string): string {
  return text
}

/** Serializes a node as JSON on one line, without whitespace. */
export function compactJson(node: YamlNode, plain: PlainReading): string {
  switch (node.kind) {
    case 'scalar':
      return (node.isPlain ? plain(node.text) : undefined) ?? JSON.stringify(node.text)
    case 'list':
      return `[${node.items.map((item) => compactJson(item.node, plain)).join(',')}]`
    case 'map':
      return `{${[...node.entries].map(([key, item]) => `${JSON.stringify(key)}:${compactJson(item.node, plain)}`).join(',')}}`
  }
}
