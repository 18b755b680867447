/**
 * Reads a values file as Helm does, and changes its text until it means other data. Only what differs is written, in block
 * style, so comments and layout stay. An alias that would repeat a change is replaced by its old value. Pure.
 */
import { type Document, isMap, isScalar, isSeq, type Node, type Pair, parseDocument, type YAMLSeq } from 'yaml'
import { isSameJson, type Json } from '../../../base/sensitive/index.ts'
import { appendLine, lineEndOf, splice } from '../../../base/text/edit.ts'
import { kubernetesYaml } from '../../../core/kubernetes/render.ts'
import { isMapping, type Mapping } from '../../../hub/value.ts'
import { endOf, lineEndAfter } from '../../../hub/yaml-edit.ts'
import { NotEditable, startOf } from '../../../hub/yaml-insert.ts'

const UNREADABLE = 'is not one YAML mapping. If it is a template, adopt the file that is made from it'
const LAYOUT = 'has a layout that Plenum cannot edit'

/** `name` is for messages. @throws {NotEditable} */
export function readValues(name: string, text: string): Mapping {
  return parsed(name, text).plain
}

/** @throws {NotEditable} */
export function rewriteValues(name: string, original: string, wanted: Mapping): string {
  const seen = new Set<string>()
  for (let text = original; !seen.has(text); ) {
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

/** The library's messages are not passed on, because they quote the file. */
function parsed(name: string, text: string, why = UNREADABLE): { document: Document; plain: Mapping } {
  const document = parseDocument(text, {
    version: '1.1',
    uniqueKeys: false,
    logLevel: 'error',
    // Helm keeps dates and times as text.
    customTags: (tags) => tags.filter((one) => !/timestamp|TIME/.test(JSON.stringify(one, ['tag', 'format']))),
  })
  let plain: Json | undefined
  try {
    // The way through JSON refuses an alias that holds itself.
    plain = JSON.parse(JSON.stringify(document.toJS({ maxAliasCount: 10_000 }) ?? {})) as Json
  } catch (cause) {
    throw new NotEditable(`${name} ${why}`, { cause })
  }
  // YAML takes `{{ name }}` for a mapping whose key is a mapping.
  const hasTemplate = /"\{[^"]*\}":null/.test(JSON.stringify(plain))
  if (document.errors.length > 0 || !isMapping(plain) || hasTemplate) throw new NotEditable(`${name} ${why}`)
  return { document, plain }
}

/** Removes the first difference. Undefined if the node has to be replaced as a whole. */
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

/** An item may begin on a line below its dash. */
function dashOf(text: string, item: Node, column: number): number {
  let at = text.lastIndexOf('-', startOf(item) - 1)
  while (at > 0 && columnOf(text, at) !== column) at = text.lastIndexOf('-', at - 1)
  return at
}

/** Without the indentation of the first line, and without the last line end. */
function lines(text: string, value: Json, column: number): string {
  const indented = kubernetesYaml(value).replaceAll(/\n(?=.)/g, `\n${' '.repeat(column)}`)
  return indented.replace(/\n$/, '').replaceAll('\n', lineEndOf(text))
}

function inserted(text: string, collection: Node, column: number, written: string): string {
  const at = lineEndAfter(text, endOf(text, collection))
  const end = lineEndOf(text)
  // A block of text at the end of a file has its last line end only if the file has one.
  return splice(text, at, at, end + ' '.repeat(column) + written + (at === text.length ? end : ''))
}

/** A comment behind the old value would become a part of a new block of text, so it goes too. */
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
