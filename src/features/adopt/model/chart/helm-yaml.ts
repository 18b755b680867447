/**
 * Parses a values file the way Helm does, and edits its text to match new data. Only the differences are written, in
 * block style, so comments and layout are preserved. When an anchored value is edited, its aliases are replaced with
 * the old value so that they do not change too. Pure.
 */
import { type Document, isMap, isScalar, isSeq, type Node, type Pair, parseDocument, type YAMLSeq } from 'yaml'
import { isSameJson, type Json } from '../../../../base/sensitive/index.ts'
import { appendLine, lineEndOf, splice } from '../../../../base/text/edit.ts'
import { kubernetesYaml } from '../../../../core/kubernetes/kubernetes-yaml.ts'
import { isMapping, type Mapping } from '../../../../hub/value.ts'
import { endOf, lineEndAfter } from '../../../../hub/edit/yaml-edit.ts'
import { NotEditable, startOf } from '../../../../hub/edit/yaml-insert.ts'
import { tooManyItems } from '../../../../sources/read/located-yaml.ts'

const UNREADABLE = 'is not a single YAML mapping. If it is a template, adopt the rendered file instead'
const LAYOUT = 'has a layout that Plenum cannot edit'

/** Parses a values file. `name` is used only in error messages. @throws {NotEditable} */
export function readValues(name: string, text: string): Mapping {
  return parsed(name, text).plain
}

/** @throws {NotEditable} */
export function rewriteValues(name: string, original: string, wanted: Mapping): string {
  const seen = new Set<string>()
  for (let text = original; !seen.has(text);) {
    seen.add(text)
    const { document, plain } = parsed(name, text, text === original ? UNREADABLE : LAYOUT)
    if (isSameJson(plain, wanted)) return text
    const root = document.contents
    const whole = (): string => lines(text, wanted, 0)
    text = isMap(root)
      ? (withOneEdit(text, root, plain, wanted) ?? splice(text, startOf(root), endOf(text, root), whole()))
      : appendLine(text, whole())
    if (text.length > original.length * 4 + 2 ** 20) break
  }
  throw new NotEditable(`${name} ${LAYOUT}`)
}

/** Parses the YAML. The parser's error messages are not shown, because they quote the file's contents. */
function parsed(name: string, text: string, why = UNREADABLE): { document: Document; plain: Mapping } {
  if (tooManyItems(name, text) !== undefined) throw new NotEditable(`${name} has too many keys and list items to edit`)
  const document = parseDocument(text, {
    version: '1.1',
    uniqueKeys: false,
    logLevel: 'error',
    // Helm treats dates and times as strings.
    customTags: (tags) => tags.filter((one) => !/timestamp|TIME/.test(JSON.stringify(one, ['tag', 'format']))),
  })
  let plain: Json | undefined
  try {
    // The JSON round trip rejects circular aliases.
    plain = JSON.parse(JSON.stringify(document.toJS({ maxAliasCount: 10_000 }) ?? {})) as Json
  } catch (cause) {
    throw new NotEditable(`${name} ${why}`, { cause })
  }
  // YAML parses a template such as `{{ name }}` as a mapping whose key is a mapping.
  const hasTemplate = /"\{[^"]*\}":null/.test(JSON.stringify(plain))
  if (document.errors.length > 0 || !isMapping(plain) || hasTemplate) throw new NotEditable(`${name} ${why}`)
  return { document, plain }
}

/** Edits the text to resolve the first difference. Returns undefined if the whole node must be replaced. */
function withOneEdit(text: string, node: unknown, old: Json | undefined, now: Json): string | undefined {
  if (isSeq(node) && node.flow !== true && Array.isArray(old) && Array.isArray(now) && now.length > 0)
    return inList(text, node, old, now)
  if (!isMap(node) || node.flow === true || !isMapping(old) || !isMapping(now)) return undefined
  if (Object.keys(now).length === 0) return undefined
  const key = [...Object.keys(now), ...Object.keys(old)].find((one) => !isSameJson(old[one], now[one])) ?? ''
  const pairs = node.items as Pair<Node, Node | null>[]
  const pair = pairs.findLast((one) => isScalar(one.key) && String(one.key.value) === key)
  const value = now[key]
  const column = columnOf(text, startOf(pairs[0]?.key ?? node))
  if (value === undefined)
    return pair && isFirstOnLine(text, startOf(pair.key)) ? withoutLines(text, startOf(pair.key), pair) : undefined
  const written = lines(text, { [key]: value }, column)
  if (pair === undefined) return inserted(text, node, column, written)
  return (
    withOneEdit(text, pair.value, old[key], value) ?? splice(text, startOf(pair.key), endOfPair(text, pair), written)
  )
}

function inList(text: string, list: YAMLSeq, old: readonly Json[], now: readonly Json[]): string | undefined {
  const index = old.findIndex((item, at) => !isSameJson(item, now[at]))
  const column = columnOf(text, startOf(list))
  if (index === -1) return inserted(text, list, column, lines(text, now.slice(old.length), column))
  const [item, value] = [list.items[index] as Node, now[index]]
  const dash = dashOf(text, item, column)
  if (value === undefined || (old.length > now.length && !now.slice(index).some((one) => isSameJson(one, old[index]))))
    return isFirstOnLine(text, dash) ? withoutLines(text, dash, item) : undefined
  return (
    withOneEdit(text, item, old[index], value) ?? splice(text, dash, endOf(text, item), lines(text, [value], column))
  )
}

/** Returns the offset of a list item's dash, which may be on an earlier line than the item. */
function dashOf(text: string, item: Node, column: number): number {
  let at = text.lastIndexOf('-', startOf(item) - 1)
  while (at > 0 && columnOf(text, at) !== column) at = text.lastIndexOf('-', at - 1)
  return at
}

/** Renders a value as YAML at `column`, without indenting the first line and without a trailing newline. */
function lines(text: string, value: Json, column: number): string {
  const indented = kubernetesYaml(value).replaceAll(/\n(?=.)/g, `\n${' '.repeat(column)}`)
  return indented.replace(/\n$/, '').replaceAll('\n', lineEndOf(text))
}

function inserted(text: string, collection: Node, column: number, written: string): string {
  const at = lineEndAfter(text, endOf(text, collection))
  const end = lineEndOf(text)
  // At the end of the file, add a newline so that a block scalar keeps its trailing newline.
  return splice(text, at, at, end + ' '.repeat(column) + written + (at === text.length ? end : ''))
}

/**
 * Returns the end of the pair's last line. A trailing comment is included, because it would otherwise become part of a
 * new block scalar.
 */
function endOfPair(text: string, pair: Pair): number {
  return lineEndAfter(text, endOf(text, pair))
}

function withoutLines(text: string, start: number, node: unknown): string {
  const end = text.indexOf('\n', endOf(text, node))
  return splice(text, start - columnOf(text, start), end === -1 ? text.length : end + 1, '')
}

function columnOf(text: string, offset: number): number {
  return offset - text.lastIndexOf('\n', offset - 1) - 1
}

function isFirstOnLine(text: string, offset: number): boolean {
  return text.slice(offset - columnOf(text, offset), offset).trim() === ''
}
