/**
 * Finds the entries in a compose file or chart values that may set environment variables, and records their positions.
 * Such an entry has the form `NAME: value` in a mapping, and `- NAME=value` or `- name: NAME` in a list. Pure.
 *
 * Every mapping and list is searched, because a variable may be defined in an `x-…` block and merged into
 * `environment`. The caller knows from the import which of the entries really are environment variables.
 *
 * Invariant: deleting the range from `start` to `end` of a block-style entry removes that entry and nothing else.
 * `isAlone` is false if other content precedes the entry on its first line.
 */
import {
  type Alias,
  type CST,
  type Document,
  isAlias,
  isMap,
  isPair,
  isScalar,
  isSeq,
  parseDocument,
  type Scalar,
} from 'yaml'
import type { YAMLMap, YAMLSeq } from 'yaml'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'

export interface Item {
  readonly name: string
  readonly form: 'map' | 'list' | 'named'
  readonly collection: YAMLMap | YAMLSeq
  /** The entry's index in `collection`. */
  readonly index: number
  /** The offset of the outermost flow collection (`{…}`, `[…]`) that contains the entry. Undefined in block style. */
  readonly flowStart: number | undefined
  /**
   * The entry's range. In block style, it runs from the entry's first character to the end of its last line. In flow
   * style, it covers the entry without the surrounding commas.
   */
  readonly start: number
  readonly end: number
  /** Whether only whitespace precedes the entry on its first line. */
  readonly isAlone: boolean
  /** Undefined for a name without a value, and for `NAME: *alias`. */
  readonly value: Sensitive<string> | undefined
  readonly alias: AnchorUse | undefined
  /** Whether the entry is inside a top-level `x-…` key. */
  readonly isExtension: boolean
}

export interface Anchor {
  readonly name: string
  readonly offset: number
  /** The entry whose name or value has this anchor. */
  host: Item | undefined
}

export interface AnchorUse {
  readonly offset: number
  readonly anchor: Anchor | undefined
}

export interface ComposeItems {
  readonly document: Document.Parsed
  readonly items: readonly Item[]
  readonly uses: readonly AnchorUse[]
  readonly anchors: readonly Anchor[]
  /**
   * For each block collection, the offset at which to write `{}` or `[]` if it becomes empty. Collections with no
   * suitable offset are omitted.
   */
  readonly emptyAt: ReadonlyMap<YAMLMap | YAMLSeq, number>
}

/** Parses a compose file into its entries and anchors. Returns undefined if the file is not valid YAML. */
export function composeItems(text: string): ComposeItems | undefined {
  const document = parseDocument(text, { keepSourceTokens: true, uniqueKeys: false, prettyErrors: false })
  if (document.errors.length > 0) return undefined
  const walker = new Walker(text)
  walker.walk(document.contents, undefined, undefined, false)
  return { document, items: walker.items, uses: walker.uses, anchors: walker.anchors, emptyAt: walker.emptyAt }
}

type Tokens = readonly CST.SourceToken[]
type Collection = YAMLMap | YAMLSeq

class Walker {
  readonly items: Item[] = []
  readonly uses: AnchorUse[] = []
  readonly anchors: Anchor[] = []
  readonly emptyAt: Map<Collection, number> = new Map()
  readonly #text: string
  readonly #latest = new Map<string, Anchor>()
  #depth = 0

  constructor(text: string) {
    this.#text = text
  }

  walk(node: unknown, above: Tokens | undefined, flowStart: number | undefined, isExtension: boolean): void {
    if (isAlias(node)) {
      this.uses.push(this.#use(node))
      return
    }
    if (!isScalar(node) && !isMap(node) && !isSeq(node)) return
    this.#meet(node)
    if (isScalar(node)) return
    const at = above === undefined ? undefined : endOfProperties(above)
    if (at !== undefined) this.emptyAt.set(node, at)
    const outer = flowStart ?? (node.flow === true ? node.range?.[0] : undefined)
    this.#depth += 1
    if (isMap(node)) this.#map(node, outer, isExtension)
    else this.#list(node, outer, isExtension)
    this.#depth -= 1
  }

  #map(map: YAMLMap, flowStart: number | undefined, isExtension: boolean): void {
    for (const [index, pair] of map.items.entries()) {
      const { key, value, srcToken } = pair
      const name = isScalar(key) ? keyText(key) : undefined
      const isBelow = isExtension || (this.#depth === 1 && name?.startsWith('x-') === true)
      this.walk(key, undefined, flowStart, isBelow)
      const sep = srcToken?.sep ?? []
      this.walk(value, sep, flowStart, isBelow)
      const [from] = isScalar(key) ? (key.range ?? []) : []
      if (name === undefined || from === undefined || isMap(value) || isSeq(value)) continue
      const start = firstProperty(srcToken?.start ?? []) ?? from
      const text = isScalar(value) && value.source !== '' ? sensitive(textOf(value)) : undefined
      const content = endOfValue(value) ?? endOfProperties(sep) ?? endOfValue(key) ?? from
      this.#add({ name, form: 'map', collection: map, index, value: text, isExtension: isBelow }, start, content, {
        key,
        value,
        flowStart,
      })
    }
  }

  #list(list: YAMLSeq, flowStart: number | undefined, isExtension: boolean): void {
    const tokens = list.srcToken !== undefined && 'items' in list.srcToken ? list.srcToken.items : []
    for (const [index, node] of list.items.entries()) {
      const before = tokens[index]?.start ?? []
      const firstAnchor = this.anchors.length
      this.walk(node, before, flowStart, isExtension)
      const dash = before.find(({ type }) => type === 'seq-item-ind')?.offset
      const named = this.#named(node)
      if (named !== undefined) {
        const { name, value, from, to } = named
        const item = { name, form: 'named', collection: list, index, value, isExtension } as const
        const added = this.#add(item, dash ?? firstProperty(before) ?? from, to, {
          key: undefined,
          value: node,
          flowStart,
        })
        for (const anchor of this.anchors.slice(firstAnchor)) anchor.host = added
        continue
      }
      const text = isScalar(node) ? textOf(node) : isAlias(node) ? this.#aliasedText(node) : undefined
      const from = startOfValue(node)
      if (text === undefined || from === undefined) continue
      const equals = text.indexOf('=')
      const name = equals === -1 ? text : text.slice(0, equals)
      const value = equals === -1 ? undefined : sensitive(text.slice(equals + 1))
      const start = dash ?? firstProperty(before) ?? from
      this.#add({ name, form: 'list', collection: list, index, value, isExtension }, start, endOfValue(node) ?? from, {
        key: undefined,
        value: node,
        flowStart,
      })
    }
  }

  /** Parses an item of a Kubernetes `env` list or the chart's `secret` list, resolving aliases. */
  #named(node: unknown): (Pick<Item, 'name' | 'value'> & { readonly from: number; readonly to: number }) | undefined {
    const map = this.#resolved(node)
    if (!isMap(map) || !(isMap(node) || isAlias(node))) return undefined
    const [name, value] = [map.get('name', true) ?? map.get('envName', true), map.get('value', true)].map((field) => {
      const scalar = this.#resolved(field)
      return isScalar(scalar) ? textOf(scalar) : undefined
    })
    const [from = 0] = node.range ?? []
    if (name === undefined) return undefined
    return { name, value: value === undefined ? undefined : sensitive(value), from, to: endOfContent(node) ?? from }
  }

  #add(
    item: Omit<Item, 'start' | 'end' | 'isAlone' | 'alias' | 'flowStart'>,
    start: number,
    content: number,
    {
      key,
      value,
      flowStart,
    }: { readonly key: unknown; readonly value: unknown; readonly flowStart: number | undefined },
  ): Item {
    const lineStart = this.#text.lastIndexOf('\n', start - 1) + 1
    const alias = isAlias(value) ? this.uses.at(-1) : undefined
    const added: Item = {
      ...item,
      flowStart,
      start,
      end: flowStart === undefined ? this.#endOfLine(start, content) : content,
      isAlone: start === 0 || /^[ \t]*$/.test(this.#text.slice(lineStart, start)),
      alias,
    }
    this.items.push(added)
    for (const node of [key, value]) {
      const anchor = isScalar(node) && node.anchor !== undefined ? this.#latest.get(node.anchor) : undefined
      if (anchor !== undefined) anchor.host = added
    }
    return added
  }

  #meet(node: Scalar | Collection): void {
    if (node.anchor === undefined) return
    const anchor: Anchor = { name: node.anchor, offset: node.range?.[0] ?? 0, host: undefined }
    this.anchors.push(anchor)
    this.#latest.set(node.anchor, anchor)
    this.#anchored.set(anchor, node)
  }

  readonly #anchored = new Map<Anchor | undefined, Scalar | Collection>()

  #use(alias: Alias): AnchorUse {
    return { offset: alias.range?.[0] ?? 0, anchor: this.#latest.get(alias.source) }
  }

  #aliasedText(alias: Alias): string | undefined {
    const scalar = this.#resolved(alias)
    return isScalar(scalar) ? textOf(scalar) : undefined
  }

  #resolved(node: unknown): unknown {
    return isAlias(node) ? this.#anchored.get(this.#latest.get(node.source)) : node
  }

  /**
   * Returns the offset just after the line on which a value ends, including any trailing comment. A block scalar
   * already includes its final line break.
   */
  #endOfLine(start: number, content: number): number {
    if (content > start && this.#text[content - 1] === '\n') return content
    const next = this.#text.indexOf('\n', content)
    return next === -1 ? this.#text.length : next + 1
  }
}

function keyText({ value, source }: Scalar): string | undefined {
  if (typeof value === 'string') return value
  return source === undefined || source === '' ? undefined : source
}

function textOf({ value, source }: Scalar): string {
  return typeof value === 'string' ? value : (source ?? '')
}

function startOfValue(node: unknown): number | undefined {
  return isScalar(node) || isAlias(node) ? node.range?.[0] : undefined
}

/**
 * Returns the end offset of a scalar or alias. Returns undefined for an empty value (`KEY:`), because the parser
 * reports no reliable position for it.
 */
function endOfValue(node: unknown): number | undefined {
  if (isAlias(node)) return node.range?.[1]
  return isScalar(node) && node.source !== '' ? node.range?.[1] : undefined
}

/**
 * Returns the offset at which a node's content ends. The parser's range is not used for block collections, because it
 * may include trailing comments and blank lines.
 */
function endOfContent(node: unknown): number | undefined {
  if (!isMap(node) && !isSeq(node)) return endOfValue(node)
  const last = node.flow === true ? undefined : node.items.at(-1)
  if (last === undefined) return node.range?.[1]
  return isPair(last) ? (endOfContent(last.value) ?? endOfValue(last.key)) : endOfContent(last)
}

const LAYOUT: ReadonlySet<string> = new Set(['space', 'newline', 'comment', 'comma'])

function firstProperty(tokens: Tokens): number | undefined {
  return tokens.find(({ type }) => !LAYOUT.has(type))?.offset
}

/**
 * Returns the offset just after the `:` or `-` that introduces a YAML value. If an anchor or tag follows, returns the
 * offset after that instead.
 */
function endOfProperties(tokens: Tokens): number | undefined {
  const last = tokens.findLast(({ type }) => !LAYOUT.has(type))
  return last === undefined ? undefined : last.offset + last.source.length
}
