/**
 * Finds the entries of a compose file or of chart values that may set environment variables: `NAME: value` in mappings,
 * and `- NAME=value` or `- name: NAME` in lists, each with its position in the text. Pure.
 *
 * It returns the entries of all mappings and lists, not only those of `environment`, because an `x-…` block may be
 * merged into one. Which of them are environment variables was decided by the importer that read the file.
 *
 * Invariant: removing the text from `start` to `end` of an entry in block style removes that entry and nothing else.
 * Where something else stands before the entry on its first line, `isAlone` is false.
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
  /** Its place among the collection's items. */
  readonly index: number
  /** Where the outermost flow collection (`{…}`, `[…]`) around the entry begins. Undefined in block style. */
  readonly flowStart: number | undefined
  /**
   * Block style: from the first character of the entry to the end of its last line. Flow style: the entry without its
   * commas.
   */
  readonly start: number
  readonly end: number
  /** Whether only blanks stand before the entry on its first line. */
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
   * Where `{}` or `[]` can be written when a block collection loses all its entries. Collections without such a place
   * are missing.
   */
  readonly emptyAt: ReadonlyMap<YAMLMap | YAMLSeq, number>
}

/** Undefined when the text is no YAML. */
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

  /** An item of Kubernetes' `env` or the chart's `secret`, also behind an alias. */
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
   * The end of the line on which a value ends. The text of a block scalar already includes it; after other values a
   * comment may follow.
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

/** Undefined for an empty value, which has no text of its own: the parser places it somewhere after the key. */
function endOfValue(node: unknown): number | undefined {
  if (isAlias(node)) return node.range?.[1]
  return isScalar(node) && node.source !== '' ? node.range?.[1] : undefined
}

/** The range of a block collection may include the comments and blank lines after it. */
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

/** Where the colon or dash ends, including an anchor and a tag after it. */
function endOfProperties(tokens: Tokens): number | undefined {
  const last = tokens.findLast(({ type }) => !LAYOUT.has(type))
  return last === undefined ? undefined : last.offset + last.source.length
}
