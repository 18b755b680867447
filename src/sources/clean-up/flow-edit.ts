/**
 * Removes entries from a YAML flow collection (`{A: x, B: y}`, `["A=x", "B=y"]`), including multi-line collections and
 * JSON. Pure.
 *
 * An entry is normally removed together with the comma before it. Entries at the start of the collection are removed
 * together with the comma after them. Line breaks and comments between entries are preserved.
 *
 * The clean-up can leave a comment with the Vault path of a removed value. That comment cannot go inside the brackets,
 * so it is placed above the outermost flow collection.
 */
import type { CST } from 'yaml'
import type { Item } from './compose-items.ts'
import type { Target } from './dotenv-edit.ts'
import { movedComment, onOneLine, type TextEdit } from './text-edit.ts'
import { lineEndOf } from '../../base/text/edit.ts'

/** Returns the edits that remove the entries in `toRemove`, which must all belong to the same collection. */
export function flowEdits(
  text: string,
  toRemove: readonly (readonly [Item, Target])[],
  withComments: boolean,
): TextEdit[] {
  const [first] = toRemove
  if (first === undefined) return []
  const [{ collection }] = first
  const [from = 0, to = 0] = collection.range ?? []
  const indices = new Set(toRemove.map(([item]) => item.index))
  const comments = withComments ? toRemove.map(([item, target]) => commentAbove(text, item, target)) : []
  if (indices.size === collection.items.length) {
    // Emptying the collection also removes the line breaks between entries and any trailing comma.
    const minus = toRemove.map(([item]) => shown(text, item))
    const [{ name }] = first
    return [...comments, { name, start: from + 1, end: to - 1, text: '', minus, plus: [] }]
  }
  const token = collection.srcToken
  const starts = token?.type === 'flow-collection' ? token.items.map(({ start }) => start) : []
  const lead = Array.from(collection.items.keys()).findIndex((index) => !indices.has(index))
  return [...comments, ...toRemove.flatMap(([item]) => removal(text, item, item.index < lead, starts))]
}

function removal(text: string, item: Item, isLeading: boolean, starts: readonly CST.SourceToken[][]): TextEdit[] {
  const { name, start, end, index } = item
  const edit = (from: number, to: number, minus: readonly string[]): TextEdit => ({
    name,
    start: from,
    end: to,
    text: '',
    minus,
    plus: [],
  })
  const comma = starts[isLeading ? index + 1 : index]?.find(({ type }) => type === 'comma')?.offset
  if (comma === undefined) return [edit(start, end, [shown(text, item)])]
  if (isLeading) {
    const behind = /^[ \t]*/.exec(text.slice(comma + 1))?.[0].length ?? 0
    const isTogether = /^[ \t]*$/.test(text.slice(end, comma))
    return isTogether
      ? [edit(start, comma + 1 + behind, [shown(text, item)])]
      : [edit(start, end, [shown(text, item)]), edit(comma, comma + 1, [])]
  }
  return /^,[ \t]*$/.test(text.slice(comma, start))
    ? [edit(comma, end, [shown(text, item)])]
    : [edit(comma, comma + 1, []), edit(start, end, [shown(text, item)])]
}

function commentAbove(text: string, { name, flowStart = 0 }: Item, { path }: Target): TextEdit {
  const start = text.lastIndexOf('\n', flowStart - 1) + 1
  const indent = /^[ \t]*/.exec(text.slice(start))?.[0] ?? ''
  const line = `${indent}${movedComment(name, path)}`
  return { name, start, end: start, text: line + lineEndOf(text), minus: [], plus: [line] }
}

function shown(text: string, { name, form, start, value }: Item): string {
  const indent = /^[ \t]*/.exec(text.slice(text.lastIndexOf('\n', start - 1) + 1))?.[0] ?? ''
  const hidden = value === undefined || form === 'named' ? '' : form === 'map' ? ': …' : '=…'
  return `${indent}… ${onOneLine(name)}${hidden} …`
}
