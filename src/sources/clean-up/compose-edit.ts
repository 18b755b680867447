/**
 * Removes environment variables from a compose file, or replaces them with a comment. Pure.
 *
 * A variable definition is identified by its name and line range. It is edited only once, even if several services
 * share it through a YAML anchor. An anchored value in an `x-…` block is removed once no definition uses it. Compose
 * rejects a bare `environment:`, so an emptied mapping becomes `{}` and an emptied list becomes `[]`.
 *
 * Invariant: apart from the removed variables, the edited file must parse to the same data as before. Otherwise the
 * file is left unchanged.
 */
import { isAlias, isMap, isScalar, isSeq } from 'yaml'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { type ComposeItems, composeItems, type Item } from './compose-items.ts'
import { edited, type TextRemovals, type Kept, type Target } from './dotenv-edit.ts'
import { flowEdits } from './flow-edit.ts'
import { lastAtMost, movedComment, onOneLine, type TextEdit, type TextMode } from './text-edit.ts'
import { groupBy } from '../../base/collections/groups.ts'

export interface PlacedTarget extends Target {
  /** `line` and `lastLine` are 1-based and inclusive. */
  readonly line: number
  readonly lastLine: number
}

/**
 * Returns the edits that remove the variables in `targets` from a compose file. For a JSON file, pass `hasComments:
 * false`, so that removed lines are never replaced with comments.
 */
export function editCompose(
  text: string,
  targets: readonly PlacedTarget[],
  mode: TextMode,
  hasComments: boolean = true,
): TextRemovals {
  const found = composeItems(text)
  if (found === undefined) return keepAll(targets, 'the file is not valid YAML')
  const lineOf = lineCounter(text)
  const toRemove = new Map<Item, Target>()
  const kept: Kept[] = []
  for (const target of targets) {
    const items = found.items.filter(({ name, start, end }) => {
      const isThere = lineOf(start) <= target.lastLine && lineOf(Math.max(start, end - 1)) >= target.line
      return name === target.name && isThere
    })
    const [odd] = items.filter(({ isAlone, flowStart }) => flowStart === undefined && !isAlone)
    if (items.length === 0)
      kept.push({ name: target.name, text: 'the variable is not written as a mapping entry or list item' })
    else if (odd !== undefined) kept.push({ name: target.name, text: 'the variable shares a line with other content' })
    else for (const item of items.flatMap((one) => sameNamed(found, one))) toRemove.set(item, target)
  }
  kept.push(...keepAnchors(found, toRemove))
  const notes = removeUnusedAnchors(found, toRemove, lineOf)
  // If deleting the entries is unsafe, try replacing them with comments. This helps when an entry follows a block
  // scalar (`|`). Deleting that entry can add the blank lines below it to the scalar, whereas a comment ends the
  // scalar.
  const modes: readonly TextMode[] = hasComments ? [mode, 'comment'] : ['remove']
  for (const one of modes) {
    const edits = editsOf(text, found, toRemove, one)
    if (edits === undefined || !isSafe(found, toRemove, edited(text, edits))) continue
    return { edits, kept, notes, values: valuesOf(toRemove.keys()) }
  }
  const rest = [...toRemove.values()].map(({ name }) => ({
    name,
    text: 'removing the variable would change the meaning of the rest of the file',
  }))
  return { edits: [], kept: [...kept, ...rest], notes: [], values: new Map() }
}

function keepAll(targets: readonly Target[], why: string): TextRemovals {
  return { edits: [], kept: targets.map(({ name }) => ({ name, text: why })), notes: [], values: new Map() }
}

/**
 * Returns all definitions of one variable in the same YAML mapping or list. They must be removed together. Removing
 * only the last definition would make an earlier one take effect.
 */
function sameNamed({ items }: ComposeItems, { collection, name }: Item): Item[] {
  return items.filter((other) => other.collection === collection && other.name === name)
}

/**
 * An entry must stay in the file if a YAML alias (`*name`) still needs its value. Takes such entries out of `toRemove`
 * and returns them.
 */
function keepAnchors({ anchors, uses }: ComposeItems, toRemove: Map<Item, Target>): Kept[] {
  const kept: Kept[] = []
  for (let before = -1; before !== kept.length;) {
    before = kept.length
    for (const [item, { name }] of toRemove) {
      const own = anchors.filter(({ host }) => host === item)
      const isTaken = uses.some(
        ({ offset, anchor }) => anchor !== undefined && own.includes(anchor) && !isBeingRemoved(toRemove, offset),
      )
      if (!isTaken) continue
      toRemove.delete(item)
      kept.push({ name, text: 'another part of the file still uses the value through a YAML alias' })
    }
  }
  return kept
}

/**
 * Finds the anchored values (`&name`) in `x-…` blocks that the removed variables used. If nothing else uses such a
 * value, it is added to `toRemove`. Returns a note to the user for each anchored value that stays in the file.
 */
function removeUnusedAnchors(
  { uses }: ComposeItems,
  toRemove: Map<Item, Target>,
  lineOf: (at: number) => number,
): string[] {
  const notes: string[] = []
  for (const [{ name, alias }, target] of toRemove) {
    const anchor = alias?.anchor
    if (anchor === undefined || (anchor.host !== undefined && toRemove.has(anchor.host))) continue
    const isLast = uses.every((use) => use.anchor !== anchor || isBeingRemoved(toRemove, use.offset))
    const { host } = anchor
    if (isLast && host?.isExtension === true && (host.isAlone || host.flowStart !== undefined))
      toRemove.set(host, target)
    else
      notes.push(
        `the value of ${onOneLine(name)} remains on line ${lineOf(anchor.offset)}, under the YAML anchor &${anchor.name}`,
      )
  }
  return notes
}

function isBeingRemoved(toRemove: ReadonlyMap<Item, Target>, offset: number): boolean {
  return [...toRemove.keys()].some(({ start, end }) => offset >= start && offset < end)
}

/**
 * Builds the edits that remove the entries. Returns undefined if a mapping or list becomes empty and there is no
 * suitable position to write `{}` or `[]`.
 */
function editsOf(
  text: string,
  { emptyAt }: ComposeItems,
  toRemove: ReadonlyMap<Item, Target>,
  mode: TextMode,
): TextEdit[] | undefined {
  const edits: TextEdit[] = []
  for (const [collection, items] of groupBy(toRemove, ([item]) => item.collection)) {
    if (items[0][0].flowStart !== undefined) {
      edits.push(...flowEdits(text, items, mode === 'comment'))
      continue
    }
    edits.push(...items.map(([item, target]) => blockEdit(text, item, target, mode)))
    if (items.length < collection.items.length) continue
    const at = emptyAt.get(collection)
    if (at === undefined) return undefined
    edits.push(emptied(text, at, isMap(collection) ? ' {}' : ' []', items[0][0].name))
  }
  return edits
}

function blockEdit(text: string, item: Item, { path }: Target, mode: TextMode): TextEdit {
  const { name, start, end } = item
  const lineStart = text.lastIndexOf('\n', start - 1) + 1
  const indent = text.slice(lineStart, start)
  const source = text.slice(start, end)
  const lines = source.replace(/\r?\n$/, '').split('\n').length
  const minus = [`${indent}${shownItem(item)}`, ...Array.from({ length: lines - 1 }, () => '…')]
  if (mode === 'remove') return { name, start: lineStart, end, text: '', minus, plus: [] }
  const comment = movedComment(name, path)
  const newline = /\r?\n$/.exec(source)?.[0] ?? ''
  return { name, start, end: end - newline.length, text: comment, minus, plus: [`${indent}${comment}`] }
}

/** Formats an item for a diff, with its value hidden. */
function shownItem({ form, name, value, alias }: Item): string {
  const isBare = value === undefined && alias === undefined
  if (form === 'map') return `${onOneLine(name)}:${isBare ? '' : ' …'}`
  if (form === 'named') return `- … ${onOneLine(name)} …`
  return `- ${onOneLine(name)}${isBare ? '' : '=…'}`
}

function emptied(text: string, at: number, empty: string, name: string): TextEdit {
  const line = text.slice(text.lastIndexOf('\n', at - 1) + 1, at)
  return { name, start: at, end: at, text: empty, minus: [line], plus: [`${line}${empty}`] }
}

function isSafe(before: ComposeItems, toRemove: ReadonlyMap<Item, Target>, after: string): boolean {
  const again = composeItems(after)
  if (again === undefined) return false
  const gone = new Set([...toRemove.keys()].map(({ collection, index }) => collection.items[index]))
  return shape(before.document.contents, gone) === shape(again.document.contents, new Set())
}

/** Serializes a YAML node for comparison, omitting the nodes in `gone`. Aliases are not resolved. */
function shape(node: unknown, gone: ReadonlySet<unknown>): string {
  if (isAlias(node)) return `*${JSON.stringify(node.source)}`
  const anchor = isMap(node) || isSeq(node) || isScalar(node) ? `&${JSON.stringify(node.anchor ?? '')} ` : ''
  if (isMap(node)) {
    const pairs = node.items.filter((pair) => !gone.has(pair))
    return `${anchor}{${pairs.map(({ key, value }) => `${shape(key, gone)}:${shape(value, gone)}`).join()}}`
  }
  if (isSeq(node))
    return `${anchor}[${node.items
      .filter((item) => !gone.has(item))
      .map((item) => shape(item, gone))
      .join()}]`
  if (!isScalar(node)) return 'null'
  return `${anchor}${typeof node.value} ${JSON.stringify(String(node.value))}`
}

function valuesOf(items: Iterable<Item>): Map<string, Sensitive<string>> {
  return new Map([...items].flatMap(({ name, value }) => (value === undefined ? [] : [[name, value]])))
}

/** Returns a function that converts an offset in `text` to a 1-based line number. */
export function lineCounter(text: string): (at: number) => number {
  const starts = [0, ...[...text.matchAll(/\n/g)].map(({ index }) => index + 1)]
  return (at) => lastAtMost(starts, at) + 1
}
