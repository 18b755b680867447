/**
 * Writes the tree of `located-tree.ts` as JSON text in which numbers keep every digit, which `JSON.stringify` cannot
 * do.
 */
import type { YamlNode } from './located-tree.ts'

/** Gives the JSON of an unquoted scalar: a number, true, false or null. `undefined`: it is a text and gets quotes. */
export type PlainReading = (text: string) => string | undefined

/** For trees that come from JSON, where an unquoted scalar is JSON already. */
export function jsonPlain(text: string): string {
  return text
}

/** JSON on one line without blanks, to be put into another text. */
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
