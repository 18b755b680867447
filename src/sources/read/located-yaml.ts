/**
 * Parses YAML into the tree of `located-tree.ts`: every entry knows its lines, aliases and merges (`<<`) are resolved,
 * and scalars stay as they are written, because what `no` or `012` means depends on the program that reads the file.
 *
 * Invariants: the work is bounded for every text: depth is checked before the parser recurses, and size counts every
 * alias in full. A document that is not well formed gives only a finding. Findings name places and never quote the
 * text. What an alias or a merge brings in has the lines of its original.
 */
import {
  Composer,
  type CST,
  type Document,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  Lexer,
  LineCounter,
  type Pair,
  Parser,
  type YAMLMap,
  type YAMLSeq,
} from 'yaml'
import { DEEPEST, noBreakSpace } from '../../base/text/index.ts'
import type { Finding } from './found.ts'
import type { LocatedOptions, Span, YamlItem, YamlMap, YamlNode } from './located-tree.ts'
import { encodingErrorOf } from './encoding-errors.ts'

export interface LocatedYamlOptions extends LocatedOptions {
  /**
   * Whether a key may stand without a colon. Compose files have such keys for variables that are passed on from the
   * environment. Elsewhere they are findings and not in the tree: mostly they are the rest of a value that has a comma.
   */
  readonly hasNamesAlone?: boolean
}

/** The most values that aliases may add. All others are bounded by the size of the file. */
const MAX_ADDED = 100_000

/** Returns the documents of the text. One that cannot be read is missing, and a finding says why. */
export function readLocatedYaml({
  shown,
  text,
  findings,
  hasNamesAlone = false,
}: LocatedYamlOptions): readonly YamlNode[] {
  const wrong = encodingErrorOf(shown, text) ?? tooLong(shown, text)
  if (wrong !== undefined) {
    findings.push(wrong)
    return []
  }
  const lines = new LineCounter()
  const { tokens, beginnings } = parse(text, lines)
  const finding = (offset: number, code: Finding['code'], said: string, hint: string): Finding => {
    const { line, col } = lines.linePos(offset)
    return { severity: 'error', code, where: `${shown}:${line}:${col}`, id: undefined, text: said, hint }
  }
  const deep = tooDeep(tokens)
  if (deep !== undefined) {
    findings.push(finding(deep, 'import-yaml-size', `this is nested deeper than ${DEEPEST} levels`, FLATTEN))
    return []
  }
  return compose(tokens).flatMap((document) => {
    const [error] = document.errors
    if (error !== undefined) {
      const odd = noBreakSpace(text)
      const said = odd === undefined ? (PROBLEMS[error.code] ?? 'the YAML is not well formed here') : NO_BREAK_SPACE
      findings.push(finding(odd ?? error.pos[0], 'import-yaml', said, 'correct it; nothing of this document was read'))
      return []
    }
    const tree = new Tree(lines, hasNamesAlone, beginnings)
    try {
      const node = tree.root(document)
      for (const { offset, first } of tree.duplicates) {
        const said = `this key is written twice in its mapping; the first is in line ${first}, and this one is used`
        findings.push(finding(offset, 'import-duplicate-key', said, 'remove one of the two'))
      }
      for (const offset of tree.namesAlone) findings.push(finding(offset, 'import-yaml', NO_COLON, QUOTE))
      return [node]
    } catch (problem) {
      if (!(problem instanceof YamlProblem)) throw problem
      findings.push(finding(problem.offset, problem.code, problem.message, problem.hint))
      return []
    }
  })
}

/** An export of 100,000 connections has fewer. */
const MAX_LINES = 1_000_000

function tooLong(shown: string, text: string): Finding | undefined {
  let count = 0
  for (let at = text.indexOf('\n'); at !== -1; at = text.indexOf('\n', at + 1)) count += 1
  if (count <= MAX_LINES) return undefined
  const said = `it has more than ${MAX_LINES} lines of YAML; nothing of it was read`
  const hint = 'split it into several files'
  return { severity: 'error', code: 'import-yaml-size', where: shown, id: undefined, text: said, hint }
}

function compose(tokens: readonly CST.Token[]): Document.Parsed[] {
  // `failsafe`: every scalar is text.
  const composer = new Composer({ schema: 'failsafe', uniqueKeys: false, prettyErrors: false, keepSourceTokens: true })
  return [...composer.compose(tokens)]
}

/** The first entries of a long mapping, or the first items of a long list, whose tokens are gone already. */
interface Beginning {
  readonly entries: Map<string, YamlItem>
  readonly items: YamlItem[]
  size: number
}

type Beginnings = Map<CST.Token | undefined, Beginning>
type Block = CST.BlockMap | CST.BlockSequence

/** How many items of a mapping or list are turned into nodes at once. */
const BATCH = 100

/**
 * The library's tokens need over a hundred times the memory of their text. So long mappings and lists are turned into
 * nodes batch by batch while the parser is still in them, and only the tokens of their last items are returned.
 */
function parse(text: string, lines: LineCounter): { readonly tokens: CST.Token[]; readonly beginnings: Beginnings } {
  const parser = new Parser(lines.addNewLine)
  const tokens: CST.Token[] = []
  const beginnings: Beginnings = new Map()
  const keptWhole = new Set<Block>()
  // A directive changes what tags mean, and a batch would not know it.
  const hasDirective = /^%(?:TAG|YAML)/m.test(text)
  lines.addNewLine(0)
  for (const lexeme of new Lexer().lex(text)) {
    tokens.push(...parser.next(lexeme))
    if (hasDirective || !lexeme.endsWith('\n')) continue
    for (const [depth, open] of parser.stack.slice(1, DEEPEST).entries()) {
      if (open.type !== 'block-map' && open.type !== 'block-seq') continue
      // The parser may still change the last two items.
      if (open.items.length < BATCH + 2 || keptWhole.has(open)) continue
      if (!takeBatch(open, depth, lines, beginnings)) keptWhole.add(open)
    }
  }
  return { tokens: [...tokens, ...parser.end()], beginnings }
}

/** False where the batch has a fault, an anchor, an alias or a merge: these are read with the whole document. */
function takeBatch(block: Block, depth: number, lines: LineCounter, beginnings: Beginnings): boolean {
  const value = { ...block }
  value.items = block.items.slice(0, BATCH)
  const tokens: CST.Token[] = [{ type: 'document', offset: block.offset, start: [], value }]
  if (tooDeep(tokens, depth) !== undefined) return false
  const [document] = compose(tokens)
  if (document === undefined || document.errors.length > 0) return false
  const batch = new Tree(lines, false, beginnings).alone(document)
  if (batch === undefined) return false
  const { node, size } = batch
  const beginning: Beginning = beginnings.get(block) ?? { entries: new Map(), items: [], size: 0 }
  if (node.kind === 'list') beginning.items.push(...node.items)
  if (node.kind === 'map') {
    if ([...node.entries.keys()].some((name) => beginning.entries.has(name))) return false
    for (const [name, item] of node.entries) beginning.entries.set(name, item)
  }
  beginning.size += size - 1
  beginnings.set(block, beginning)
  block.items.splice(0, BATCH)
  block.offset = endOf(document.contents) ?? block.offset
  return true
}

const NO_BREAK_SPACE = 'this is a no-break space instead of a normal one; to YAML it is a letter'
const NO_COLON = 'no colon follows this key, which is passed over'
const QUOTE = 'inside of { } a text with a comma in it needs quotes'
const FLATTEN = 'no file that people write needs that; nothing of it was read'

/** What is wrong, by the parser's code. The parser's own messages quote the text. */
const PROBLEMS: Readonly<Record<string, string>> = {
  BAD_ALIAS: 'an alias names no anchor, or is not allowed here',
  BAD_INDENT: 'the indentation is wrong here',
  BLOCK_AS_IMPLICIT_KEY: 'this is a key of several lines; is a colon or a line break missing above?',
  MISSING_CHAR: 'a closing quote, bracket or comma is missing here',
  MULTILINE_IMPLICIT_KEY: 'a key runs over several lines here; is a colon missing?',
  TAB_AS_INDENT: 'this line is indented with a tab, and YAML allows only spaces',
  UNEXPECTED_TOKEN: 'YAML does not allow this here; does a text need quotes?',
}

/** Ends the recursion. It is caught in this file. */
class YamlProblem extends Error {
  readonly code: 'import-yaml' | 'import-yaml-size'
  readonly offset: number
  readonly hint: string

  constructor(code: 'import-yaml' | 'import-yaml-size', offset: number, message: string, hint: string) {
    super(message)
    this.code = code
    this.offset = offset
    this.hint = hint
  }
}

/** The offset at which tokens are nested too deep. Found without recursion, before the composer, which recurses. */
function tooDeep(tokens: readonly CST.Token[], from = 0): number | undefined {
  let level: CST.Token[] = tokens.flatMap((token) => (token.type === 'document' && token.value ? [token.value] : []))
  for (let depth = from; level.length > 0; depth += 1) {
    if (depth > DEEPEST) return level[0]?.offset
    level = level.flatMap((token) =>
      'items' in token
        ? token.items.flatMap(({ key, value }) => [key, value].filter((one) => one !== null && one !== undefined))
        : [],
    )
  }
  return undefined
}

/** A node, and how many nodes it has with every alias written out. */
interface Sized {
  readonly node: YamlNode
  readonly size: number
}

class Tree {
  readonly duplicates: { readonly offset: number; readonly first: number }[] = []
  readonly namesAlone: number[] = []
  readonly #lines: LineCounter
  readonly #hasNamesAlone: boolean
  readonly #anchors = new Map<string, Sized | 'open'>()
  readonly #beginnings: Beginnings
  #added = 0
  #hasMerge = false

  constructor(lines: LineCounter, hasNamesAlone: boolean, beginnings: Beginnings) {
    this.#beginnings = beginnings
    this.#lines = lines
    this.#hasNamesAlone = hasNamesAlone
  }

  root({ contents }: Document.Parsed): YamlNode {
    return this.#read(contents).node
  }

  /** Reads a part of a document. Undefined where it has a finding, or its meaning depends on the other parts. */
  alone({ contents }: Document.Parsed): Sized | undefined {
    try {
      const read = this.#read(contents)
      const hasFinding = this.duplicates.length > 0 || this.namesAlone.length > 0
      return hasFinding || this.#hasMerge || this.#anchors.size > 0 ? undefined : read
    } catch (problem) {
      if (problem instanceof YamlProblem) return undefined
      throw problem
    }
  }

  #read(source: unknown): Sized {
    if (isAlias(source)) return this.#aliased(source.source, source.range?.[0] ?? 0)
    const anchor = isMap(source) || isSeq(source) || isScalar(source) ? source.anchor : undefined
    if (anchor !== undefined) this.#anchors.set(anchor, 'open')
    const read = this.#plainRead(source)
    if (anchor !== undefined) this.#anchors.set(anchor, read)
    return read
  }

  #plainRead(source: unknown): Sized {
    if (isMap(source)) return this.#map(source)
    if (isSeq(source)) return this.#list(source)
    if (isScalar(source)) {
      const { type, tag } = source
      return { node: { kind: 'scalar', text: source.source ?? '', isPlain: type === 'PLAIN', tag }, size: 1 }
    }
    return { node: NOTHING, size: 1 }
  }

  #aliased(name: string, offset: number): Sized {
    const anchored = this.#anchors.get(name)
    if (anchored !== undefined && anchored !== 'open') {
      this.#added += anchored.size
      if (this.#added <= MAX_ADDED) return anchored
      const said = `the aliases of this document stand for more than ${MAX_ADDED} values`
      throw new YamlProblem('import-yaml-size', offset, said, FLATTEN)
    }
    const said =
      anchored === 'open' ? 'an alias is inside the value that it refers to' : 'an alias names no anchor above it'
    throw new YamlProblem('import-yaml', offset, said, 'write it out; nothing of this document was read')
  }

  #list(source: YAMLSeq): Sized {
    const beginning = this.#beginnings.get(source.srcToken)
    const dashes = dashesOf(source)
    let size = 1 + (beginning?.size ?? 0)
    const items = source.items.map((item, index): YamlItem => {
      const read = this.#read(item)
      size += read.size
      const offset = dashes?.[index] ?? offsetOf(item)
      return { node: read.node, span: this.#span(offset, endOf(item) ?? offset) }
    })
    return { node: { kind: 'list', items: beginning?.items.concat(items) ?? items, tag: source.tag }, size }
  }

  #map(source: YAMLMap): Sized {
    const beginning = this.#beginnings.get(source.srcToken)
    const entries = new Map(beginning?.entries)
    const merged: YamlMap[] = []
    let size = 1 + (beginning?.size ?? 0)
    for (const { key, value } of source.items as readonly Pair[]) {
      const name = this.#key(key)
      const read = this.#read(value)
      size += read.size + 1
      if (name === '<<' && isMergeKey(key)) {
        this.#hasMerge = true
        merged.push(...this.#mergeable(read.node, offsetOf(key)))
        continue
      }
      const offset = offsetOf(key)
      if (value === null && !this.#hasNamesAlone) {
        this.namesAlone.push(offset)
        continue
      }
      const first = entries.get(name)
      if (first !== undefined) this.duplicates.push({ offset, first: first.span.line })
      entries.set(name, { node: read.node, span: this.#span(offset, endOf(value) ?? endOf(key) ?? offset) })
    }
    // The mapping's own keys win, then those of the mapping that is merged first.
    for (const { entries: more } of merged) {
      for (const [name, item] of more) if (!entries.has(name)) entries.set(name, item)
    }
    return { node: { kind: 'map', entries, tag: source.tag }, size }
  }

  #key(key: unknown): string {
    const { node } = this.#read(key)
    if (node.kind === 'scalar') return node.text
    throw new YamlProblem('import-yaml', offsetOf(key), 'this key is no text', 'write a name as key')
  }

  #mergeable(node: YamlNode, offset: number): readonly YamlMap[] {
    if (node.kind === 'map') return [node]
    if (node.kind === 'list') return node.items.flatMap((item) => this.#mergeable(item.node, offset))
    throw new YamlProblem('import-yaml', offset, 'what is merged here is no mapping', 'name the anchor of a mapping')
  }

  #span(start: number, end: number): Span {
    const { line, col } = this.#lines.linePos(start)
    // The end is behind the last character, which may be the line break.
    const last = this.#lines.linePos(Math.max(start, end - 1)).line
    return { line, column: col, lastLine: last }
  }
}

/** Where each item of a block list begins; a flow list has no dashes. */
function dashesOf({ srcToken: token }: YAMLSeq): readonly (number | undefined)[] {
  if (token?.type !== 'block-seq') return []
  return token.items.map(({ start }) => start.find(({ type }) => type === 'seq-item-ind')?.offset)
}

const NOTHING: YamlNode = { kind: 'scalar', text: '', isPlain: true, tag: undefined }

/**
 * Whether the key `<<` means a merge. In quotes it is a plain name, unless it has the tag that go-yaml and yq write.
 */
function isMergeKey(key: unknown): boolean {
  if (!isScalar(key)) return false
  return key.tag === undefined ? key.type === 'PLAIN' : key.tag === 'tag:yaml.org,2002:merge'
}

function rangeOf(node: unknown): readonly [number, number, number] | undefined {
  return isAlias(node) || isMap(node) || isSeq(node) || isScalar(node) ? (node.range ?? undefined) : undefined
}

function offsetOf(node: unknown): number {
  return rangeOf(node)?.[0] ?? 0
}

function endOf(node: unknown): number | undefined {
  return rangeOf(node)?.[1]
}

const INTEGER = /^(?<sign>[-+]?)(?<digits>\d+)$/
const BASED = /^0(?:o[0-7]+|x[\da-fA-F]+)$/
const FLOAT = /^(?<sign>[-+]?)(?<body>(?:\.\d+|\d+(?:\.\d*)?)(?:[eE][-+]?\d+)?)$/

/**
 * What a plain scalar means by the core schema of YAML 1.2, as JSON text that keeps every digit; undefined where it is
 * text. Infinities and NaN are written as Python's `json` writes them.
 */
export function yamlPlain(text: string): string | undefined {
  if (/^(?:~|null|Null|NULL|)$/.test(text)) return 'null'
  if (/^(?:true|True|TRUE|false|False|FALSE)$/.test(text)) return text.toLowerCase()
  if (BASED.test(text)) return BigInt(text).toString()
  const integer = INTEGER.exec(text)?.groups
  if (integer !== undefined) return `${minus(integer['sign'])}${integer['digits']?.replace(/^0+(?=\d)/, '')}`
  const float = FLOAT.exec(text)?.groups
  if (float !== undefined) return `${minus(float['sign'])}${jsonFloat(float['body'] ?? '')}`
  if (/^[-+]?\.(?:inf|Inf|INF)$/.test(text)) return `${minus(text.charAt(0))}Infinity`
  return /^\.(?:nan|NaN|NAN)$/.test(text) ? 'NaN' : undefined
}

function minus(sign: string | undefined): string {
  return sign === '-' ? '-' : ''
}

/** JSON wants a digit on both sides of the point, and no zeros before. */
function jsonFloat(body: string): string {
  const [whole, rest] = splitAt(body, body.search(/[.eE]/))
  const digits = whole.replace(/^0+(?=\d)/, '')
  return `${digits === '' ? '0' : digits}${rest.replace(/^\.(?=$|[eE])/, '')}`
}

function splitAt(text: string, at: number): readonly [string, string] {
  return at === -1 ? [text, ''] : [text.slice(0, at), text.slice(at)]
}
