/**
 * Replaces, adds, removes or renames one key in a YAML document without changing any other byte. Pure.
 *
 * Invariant: the result is parsed again, and only the requested value may differ. For example, editing an anchored
 * value is rejected if that would also change an alias.
 */
import { isCollection, isMap, isPair, isScalar, type Node, type Pair, type YAMLMap } from 'yaml'
import { isSameJson, type Json } from '../../base/sensitive/index.ts'
import { type ParsedText, parseText, readDocument } from '../document.ts'
import { keyText } from './node-index.ts'
import { isMapping, valueAt, withValue } from '../value.ts'
import { type Branch, insertKeys, NotEditable, startOf } from './yaml-insert.ts'
import { quotedKey, quotedText } from './yaml-quote.ts'
import { lineEndOf, splice } from '../../base/text/edit.ts'
import { parseRecord } from '../../base/json/record.ts'
import { type CommentKind, findEntryComment } from './entry-comment.ts'

type Keys = readonly string[]
type Item = Pair<Node, Node | null>

/** @throws {NotEditable} */
export function writtenAt(text: string, keys: Keys): Json | undefined {
  return valueAt(plainOf(parseText(text)), keys)
}

/**
 * Sets the value at `keys`, or removes the key if `value` is undefined. A mapping that loses its last key becomes `{}`.
 * @throws {NotEditable}
 */
export function setValue(text: string, keys: Keys, value: Json | undefined): string {
  const parsed = parseText(text)
  const expected = withValue(plainOf(parsed), keys, value)
  return checked(setUnchecked(parsed, keys, value), expected)
}

/** Like `setValue`, but first turns an environment that is written in braces on one line into a block. @throws {NotEditable} */
export function setOverride(text: string, keys: Keys, value: Json): string {
  const place = keys[0] === 'environments' ? find(parseText(text), keys.slice(0, 2)) : undefined
  const own = place?.item.value
  if (place === undefined || place.map.flow === true || !isMap(own) || own.flow !== true || own.anchor !== undefined)
    return setValue(text, keys, value)
  const [start, end] = [startOf(place.item.key), endOf(text, own)]
  if (text.slice(start, end).includes('\n')) return setValue(text, keys, value)
  const indent = `${text.slice(lineEndBefore(text, start), start)}  `
  const lines = (own.items as Item[]).map((one) => indent + text.slice(startOf(one.key), endOf(text, one)))
  const lineEnd = lineEndAfter(text, end)
  const block = splice(text, afterColon(text, place.item.key), lineEnd, text.slice(end, lineEnd) + lines.join(''))
  return setValue(checked(block, plainOf(parseText(text))), keys, value)
}

/** Like `setValue` for many keys of one mapping, or keys below them, at the cost of one edit. @throws {NotEditable} */
export function setValues(text: string, parent: Keys, values: readonly (readonly [Keys, Json])[]): string {
  if (values.length === 0) return text
  const parsed = parseText(text)
  const [plain, map] = [plainOf(parsed), find(parsed, parent)?.item.value]
  const items = new Map(isMap(map) ? (map.items as Item[]).map((one) => [keyText(one.key), one]) : [])
  const present = valueAt(plain, parent)
  const expected = new Map(Object.entries(isMapping(present) ? present : {}))
  const added = new Map<string, Branch | string>()
  const old: (readonly [Item, Json])[] = []
  for (const [[key = '', ...below], value] of values) {
    expected.set(key, below.length === 0 ? value : withValue(expected.get(key) ?? {}, below, value))
    const item = below.length === 0 ? items.get(key) : findIn(items.get(key)?.value, below)?.item
    if (item !== undefined) old.push([item, value])
    else added.set(key, below.length === 0 ? inlineYaml(value) : branchOf(below, inlineYaml(value)))
  }
  // From the end, so that each edit leaves the earlier positions valid.
  const edited = old
    .sort(([a], [b]) => startOf(b.key) - startOf(a.key))
    .reduce((result, [item, value]) => replaced(result, item, value), text)
  const whole = added.size === 0 ? edited : insertKeys(edited, branchOf(parent, added))
  return checked(whole, withValue(plain, parent, Object.fromEntries(expected)))
}

/**
 * Like `setValue`, but does not verify the result, so the caller must verify it. Use it when aliases are meant to pick
 * up the new value.
 * @throws {NotEditable}
 */
export function setUnchecked(parsed: ParsedText, keys: Keys, value: Json | undefined): string {
  const { text } = parsed
  const place = find(parsed, keys)
  if (value === undefined) return place === undefined ? text : removed(text, place)
  if (place !== undefined) return replaced(text, place.item, value)
  return insertKeys(text, branchOf(keys, inlineYaml(value)))
}

/** @throws {NotEditable} */
export function renameKey(text: string, keys: Keys, name: string): string {
  const parsed = parseText(text)
  const key = find(parsed, keys)?.item.key
  if (key === undefined) throw new NotEditable(ALIASED)
  const plain = plainOf(parsed)
  const expected = withValue(withValue(plain, keys, undefined), [...keys.slice(0, -1), name], valueAt(plain, keys))
  return checked(splice(text, startOf(key), endOf(text, key), quotedLike(key, name) ?? quotedKey(name)), expected)
}

/** Returns a comment of the entry at `keys`. */
export function entryCommentAt(text: string, keys: Keys, kind: CommentKind): string | undefined {
  const place = find(parseText(text), keys)
  return place && findEntryComment(kind, text, place.map, place.item)?.comment
}

/**
 * Adds or replaces one kind of comment, for the entry at each of `entries`. Other comments are kept.
 * @throws {NotEditable}
 */
export function setEntryComment(text: string, entries: readonly Keys[], kind: CommentKind, comment: string): string {
  if (parseRecord(text) !== undefined) throw new NotEditable('JSON cannot have comments')
  const parsed = parseText(text)
  const places = entries.flatMap((keys) => find(parsed, keys) ?? [])
  if (places.length < entries.length) throw new NotEditable(ALIASED)
  // From the end, so that each edit leaves the earlier positions valid.
  const edited = places
    .sort((a, b) => startOf(b.item.key) - startOf(a.item.key))
    .reduce((old, place) => withComment(old, place, kind, comment), text)
  return checked(edited, plainOf(parsed))
}

function withComment(text: string, { map, item }: YamlPosition, kind: CommentKind, comment: string): string {
  const old = findEntryComment(kind, text, map, item)
  if (old !== undefined) return splice(text, old.start, old.start + old.comment.length, comment)
  const { key, value } = item
  const lineEnd = lineEndAfter(text, startOf(key))
  if (map.flow !== true || lineEnd < endOf(text, item)) return splice(text, lineEnd, lineEnd, ` ${comment}`)
  if (!isMap(value)) throw new NotEditable(ALIASED)
  // Break the line inside the entry's braces, so that the comment moves and disappears with the entry.
  const inside = startOf(value) + 1
  const indent = /^ */.exec(text.slice(text.lastIndexOf('\n', inside) + 1))?.[0] ?? ''
  return splice(text, inside, inside + text.slice(inside).search(/\S/), ` ${comment}${lineEndOf(text)}${indent}  `)
}

const ALIASED = 'the edit would affect other values because of a YAML anchor, an alias or the formatting'

interface YamlPosition {
  readonly map: YAMLMap
  readonly item: Item
  readonly above: Item | undefined
}

function find({ document }: ParsedText, keys: Keys): YamlPosition | undefined {
  return findIn(document.contents, keys)
}

function findIn(root: unknown, keys: Keys): YamlPosition | undefined {
  let place: YamlPosition | undefined
  for (const name of keys) {
    const map: unknown = place === undefined ? root : place.item.value
    if (!isMap(map)) return undefined
    const item: Item | undefined = (map.items as Item[]).find(({ key }) => keyText(key) === name)
    if (item === undefined) return undefined
    place = { map, item, above: place?.item }
  }
  return place
}

function replaced(text: string, { key, value: old }: Item, value: Json): string {
  const written = quotedLike(old, value) ?? inlineYaml(value)
  const colon = afterColon(text, key)
  if (old === null || startOf(old) === old.range?.[1]) return splice(text, colon, colon, ` ${written}`)
  if (!isCollection(old) || old.flow === true) return splice(text, startOf(old), endOf(text, old), written)
  const rest = splice(text, lineEndBefore(text, startOf(old)), lineEndAfter(text, endOf(text, old)), '')
  return splice(rest, colon, colon, ` ${written}`)
}

function removed(text: string, { map, item, above }: YamlPosition): string {
  const [start, end] = [startOf(item.key), endOf(text, item)]
  const isAlone = map.items.length === 1
  if (map.flow !== true) {
    if (isAlone && above !== undefined) return replaced(text, above, {})
    return splice(text, lineEndBefore(text, start), lineEndAfter(text, end), '')
  }
  const comma = /^\s*,[ \t]*/.exec(text.slice(end))?.[0] ?? ''
  const lineStart = lineEndBefore(text, start)
  const hasOwnLine = text.slice(lineStart, start).trim() === '' && /^[ \t]*[\r\n]/.test(text.slice(end + comma.length))
  const before = text.slice(0, start).trimEnd()
  const previous = map.items[map.items.indexOf(item) - 1]
  // When removing the last key, also remove the preceding comma, unless there is a comment next to that comma.
  if (comma === '' && previous !== undefined && before.slice(endOf(text, previous)).trim() === ',')
    return splice(text, before.length - 1, end, '')
  if (isAlone && before.endsWith('{')) return before + text.slice(end + comma.length).replace(/^\s*\}/, '}')
  return splice(text, hasOwnLine ? lineStart : start, end + comma.length, '')
}

function quotedLike(old: Node | null, value: Json): string | undefined {
  if (!isScalar(old) || typeof value !== 'string') return undefined
  if (old.type === 'QUOTE_SINGLE' && !/\p{C}/u.test(value)) return `'${value.replaceAll("'", "''")}'`
  if (old.type === 'PLAIN' && /^[a-z]+:\/\/[\w./:-]*[\w/]$/.test(value)) return value
  return old.type === 'QUOTE_DOUBLE' ? JSON.stringify(value) : undefined
}

export function inlineYaml(value: Json): string {
  if (typeof value === 'string') return quotedText(value)
  if (!isMapping(value) || Object.keys(value).length === 0) return JSON.stringify(value)
  const pairs = Object.entries(value).map(([key, one]) => `${quotedKey(key)}: ${inlineYaml(one)}`)
  return `{ ${pairs.join(', ')} }`
}

function branchOf([key = '', ...rest]: Keys, written: Branch | string): Branch {
  return new Map([[key, rest.length === 0 ? written : branchOf(rest, written)]])
}

function checked(text: string, expected: Json): string {
  if (!isSameJson(plainOf(parseText(text)), expected)) throw new NotEditable(ALIASED)
  return text
}

function plainOf(parsed: ParsedText): Json {
  const { plain } = readDocument('', parsed)
  if (plain === undefined) throw new NotEditable(ALIASED)
  return plain
}

/**
 * Returns the offset just after the node's last non-whitespace character. Comments below a block are not part of the
 * node.
 */
export function endOf(text: string, node: unknown): number {
  if (isPair(node)) return endOf(text, node.value ?? node.key)
  if (isCollection(node) && node.flow !== true) return endOf(text, node.items.at(-1))
  return text.slice(0, (node as Node).range?.[1]).trimEnd().length
}

function afterColon(text: string, key: Node): number {
  return text.indexOf(':', endOf(text, key)) + 1
}

export function lineEndBefore(text: string, offset: number): number {
  const at = text.lastIndexOf('\n', offset)
  return Math.max(0, text[at - 1] === '\r' ? at - 1 : at)
}

export function lineEndAfter(text: string, offset: number): number {
  return offset + text.slice(offset).search(/\r?\n|$/)
}
