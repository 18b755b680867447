/**
 * Removes environment variables from the text of a compose file, or puts a comment in their place. Pure.
 *
 * An entry is found by its name and lines, and is edited once, even if several services use it through a YAML anchor.
 * An anchored value in an `x-…` block is removed with the last entry that uses it. A mapping that loses all its entries
 * becomes `{}`, and a list `[]`, because compose refuses an empty `environment:`.
 *
 * Invariant: read again, the edited file says what it said before, without the removed entries. Where it would not,
 * nothing is edited and every name is kept.
 */
import { isAlias, isMap, isScalar, isSeq } from 'yaml'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { type ComposeItems, composeItems, type Item } from './compose-items.ts'
import { edited, type TextRemovals, type Kept, type Target } from './dotenv-edit.ts'
import { flowEdits } from './flow-edit.ts'
import { lastAtMost, movedComment, onOneLine, type TextEdit, type TextMode } from './text-edit.ts'
import { groupBy } from '../../base/collections/groups.ts'

export interface PlacedTarget extends Target {
  /** From 1, both included. */
  readonly line: number
  readonly lastLine: number
}

/** `hasComments`: false for a compose file in JSON, from which names can only be removed. */
export function editCompose(
  text: string,
  targets: readonly PlacedTarget[],
  mode: TextMode,
  hasComments: boolean = true,
): TextRemovals {
  const found = composeItems(text)
  if (found === undefined) return keepAll(targets, 'the file is no YAML')
  const lineOf = lineCounter(text)
  const going = new Map<Item, Target>()
  const kept: Kept[] = []
  for (const target of targets) {
    const items = found.items.filter(({ name, start, end }) => {
      const isThere = lineOf(start) <= target.lastLine && lineOf(Math.max(start, end - 1)) >= target.line
      return name === target.name && isThere
    })
    const [odd] = items.filter(({ isAlone, flowStart }) => flowStart === undefined && !isAlone)
    if (items.length === 0)
      kept.push({ name: target.name, text: 'it is not written there as an entry of a mapping or list' })
    else if (odd !== undefined) kept.push({ name: target.name, text: 'it shares its line with something else' })
    else for (const item of items.flatMap((one) => sameNamed(found, one))) going.set(item, target)
  }
  kept.push(...keepAnchors(found, going))
  const notes = takeAnchors(found, going, lineOf)
  // When an entry is removed, blank lines after it may become part of a block scalar above it. A comment in its place
  // prevents that.
  const modes: readonly TextMode[] = hasComments ? [mode, 'comment'] : ['remove']
  for (const one of modes) {
    const edits = editsOf(text, found, going, one)
    if (edits === undefined || !isSafe(found, going, edited(text, edits))) continue
    return { edits, kept, notes, values: valuesOf(going.keys()) }
  }
  const rest = [...going.values()].map(({ name }) => ({ name, text: 'without it the rest of the file would change' }))
  return { edits: [], kept: [...kept, ...rest], notes: [], values: new Map() }
}

function keepAll(targets: readonly Target[], why: string): TextRemovals {
  return { edits: [], kept: targets.map(({ name }) => ({ name, text: why })), notes: [], values: new Map() }
}

/**
 * All entries of this name in the same collection. They are removed together: an earlier one that was overridden would
 * take effect if it stayed.
 */
function sameNamed({ items }: ComposeItems, { collection, name }: Item): Item[] {
  return items.filter((other) => other.collection === collection && other.name === name)
}

/** Keeps each entry whose value a remaining entry uses through an alias. */
function keepAnchors({ anchors, uses }: ComposeItems, going: Map<Item, Target>): Kept[] {
  const kept: Kept[] = []
  for (let before = -1; before !== kept.length; ) {
    before = kept.length
    for (const [item, { name }] of going) {
      const own = anchors.filter(({ host }) => host === item)
      const isTaken = uses.some(
        ({ offset, anchor }) => anchor !== undefined && own.includes(anchor) && !isGoing(going, offset),
      )
      if (!isTaken) continue
      going.delete(item)
      kept.push({ name, text: 'an entry that stays uses its value through an alias' })
    }
  }
  return kept
}

/**
 * Adds to `going` the anchored values of `x-…` blocks that nothing else uses. Returns a note for each anchored value
 * that stays.
 */
function takeAnchors({ uses }: ComposeItems, going: Map<Item, Target>, lineOf: (at: number) => number): string[] {
  const notes: string[] = []
  for (const [{ name, alias }, target] of going) {
    const anchor = alias?.anchor
    if (anchor === undefined || (anchor.host !== undefined && going.has(anchor.host))) continue
    const isLast = uses.every((use) => use.anchor !== anchor || isGoing(going, use.offset))
    const { host } = anchor
    if (isLast && host?.isExtension === true && (host.isAlone || host.flowStart !== undefined)) going.set(host, target)
    else notes.push(`${onOneLine(name)}: its value stays in line ${lineOf(anchor.offset)}, as &${anchor.name}`)
  }
  return notes
}

function isGoing(going: ReadonlyMap<Item, Target>, offset: number): boolean {
  return [...going.keys()].some(({ start, end }) => offset >= start && offset < end)
}

/** Undefined when a collection loses all its entries and there is no place to write `{}` or `[]`. */
function editsOf(
  text: string,
  { emptyAt }: ComposeItems,
  going: ReadonlyMap<Item, Target>,
  mode: TextMode,
): TextEdit[] | undefined {
  const edits: TextEdit[] = []
  for (const [collection, items] of groupBy(going, ([item]) => item.collection)) {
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

/** The item as it is shown, with its value hidden. */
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

function isSafe(before: ComposeItems, going: ReadonlyMap<Item, Target>, after: string): boolean {
  const again = composeItems(after)
  if (again === undefined) return false
  const gone = new Set([...going.keys()].map(({ collection, index }) => collection.items[index]))
  return shape(before.document.contents, gone) === shape(again.document.contents, new Set())
}

/**
 * Everything that a document says without the nodes in `gone`, as text that can be compared. Aliases are not resolved.
 */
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

/** Returns a function that finds the line (from 1) of an offset in the text. */
export function lineCounter(text: string): (at: number) => number {
  const starts = [0, ...[...text.matchAll(/\n/g)].map(({ index }) => index + 1)]
  return (at) => lastAtMost(starts, at) + 1
}
