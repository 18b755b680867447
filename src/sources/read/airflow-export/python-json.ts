/**
 * Formats JSON like Python's `json.dumps(value, indent=2)`, which is how `airflow variables import` stores non-string
 * values. Numbers keep their original digits.
 */
import type { PlainReading } from '../json-text.ts'
import type { YamlNode } from '../located-tree.ts'

/** Formats a node as JSON. `margin` is a line break followed by the current indentation. */
export function pythonJson(node: YamlNode, plain: PlainReading, margin: string = '\n'): string {
  const inner = `${margin}  `
  switch (node.kind) {
    case 'scalar':
      return (node.isPlain ? plain(node.text) : undefined) ?? ascii(node.text)
    case 'list':
      if (node.items.length === 0) return '[]'
      return `[${node.items.map((item) => `${inner}${pythonJson(item.node, plain, inner)}`).join(',')}${margin}]`
    case 'map': {
      if (node.entries.size === 0) return '{}'
      const members = [...node.entries].map(
        ([key, item]) => `${inner}${ascii(key)}: ${pythonJson(item.node, plain, inner)}`,
      )
      return `{${members.join(',')}${margin}}`
    }
  }
}

/** Quotes a string and escapes DEL and non-ASCII characters, as Python does. */
function ascii(text: string): string {
  return JSON.stringify(text).replaceAll(
    /[\u007f-\uffff]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}
