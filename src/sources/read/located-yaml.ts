/**
 * Parses YAML into the tree defined in `located-tree.ts`. Every item records its line numbers. Aliases and merges
 * (`<<`) are resolved, and the copied items keep the line numbers of their anchor's items. Scalars are kept as written,
 * because different programs interpret `no` or `012` differently.
 *
 * Invariants: no input can cause unbounded work. The depth is checked before the parser recurses, and the size limit
 * applies after aliases are expanded. A malformed document produces a finding and no tree. Findings give locations and
 * never quote the text.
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
import { MAX_NESTING_DEPTH, noBreakSpace } from '../../base/text/index.ts'
import type { Finding } from './found.ts'
import type { LocatedOptions, Span, YamlItem, YamlMap, YamlNode } from './located-tree.ts'
import { encodingErrorOf } from './encoding-errors.ts'

export interface LocatedYamlOptions extends LocatedOptions {
  /**
   * Whether to allow keys without a colon. Compose files use them to pass variables through from the environment. If
   * false, such keys are skipped and reported. They are usually a quoting mistake: in `{ password: a,b }`, YAML reads
   * `b` as a key.
   */
  readonly hasNamesAlone?: boolean
  /** Whether to allow more than `MAX_ITEMS` items. An export of a large hub has more. */
  readonly isExport?: boolean
}

/**
 * The maximum number of values that expanding YAML aliases may add. Other values need no limit, because the file size
 * already bounds their number.
 */
const MAX_ADDED = 100_000

/** Returns the YAML documents in the text. A document that cannot be parsed is omitted and reported as a finding. */
export function readLocatedYaml({
  shown,
  text,
  findings,
  hasNamesAlone = false,
  isExport = false,
}: LocatedYamlOptions): readonly YamlNode[] {
  const wrong =
    encodingErrorOf(shown, text) ?? tooLong(shown, text) ?? (isExport ? undefined : tooManyItems(shown, text))
  if (wrong !== undefined) {
    findings.push(wrong)
    return []
  }
  const lines = new LineCounter()
  const { tokens, beginnings } = parse(text, lines)
  const finding = (offset: number, code: Finding['code'], message: string, hint: string): Finding => {
    const { line, col } = lines.linePos(offset)
    return { severity: 'error', code, where: `${shown}:${line}:${col}`, id: undefined, text: message, hint }
  }
  const deep = tooDeep(tokens)
  if (deep !== undefined) {
    findings.push(
      finding(deep, 'import-yaml-size', `the YAML is nested more than ${MAX_NESTING_DEPTH} levels deep`, FLATTEN),
    )
    return []
  }
  return compose(tokens).flatMap((document) => {
    const [error] = document.errors
    if (error !== undefined) {
      const odd = noBreakSpace(text)
      const message = odd === undefined ? (PROBLEMS[error.code] ?? 'invalid YAML syntax') : NO_BREAK_SPACE
      findings.push(
        finding(odd ?? error.pos[0], 'import-yaml', message, 'fix the YAML; the whole document was skipped'),
      )
      return []
    }
    const tree = new Tree(lines, hasNamesAlone, beginnings)
    try {
      const node = tree.root(document)
      for (const { offset, first } of tree.duplicates) {
        const message = `duplicate key in this mapping (first used on line ${first}); the later value is used`
        findings.push(finding(offset, 'import-duplicate-key', message, 'remove one of the two keys'))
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

/** The maximum number of lines in a YAML file. Even an export of 100,000 connections has fewer. */
const MAX_LINES = 1_000_000

function tooLong(shown: string, text: string): Finding | undefined {
  let count = 0
  for (let at = text.indexOf('\n'); at !== -1; at = text.indexOf('\n', at + 1)) count += 1
  if (count <= MAX_LINES) return undefined
  const message = `the file was skipped, because it has more than ${MAX_LINES} lines of YAML`
  const hint = 'split the file into smaller files'
  return { severity: 'error', code: 'import-yaml-size', where: shown, id: undefined, text: message, hint }
}

/** The maximum number of keys and list items in a file. Each can need over 1 KB of memory while it is parsed. */
const MAX_ITEMS = 200_000
const STARTS_ITEM: ReadonlySet<string> = new Set(['-', '?', ':', ',', '[', '{'])

/** Counts the items with the lexer alone, which needs almost no memory. */
export function tooManyItems(shown: string, text: string): Finding | undefined {
  if (text.length <= MAX_ITEMS) return undefined
  let [items, line] = [0, 1]
  for (const lexeme of new Lexer().lex(text)) {
    for (let at = lexeme.indexOf('\n'); at !== -1; at = lexeme.indexOf('\n', at + 1)) line += 1
    if (STARTS_ITEM.has(lexeme)) items += 1
    if (items <= MAX_ITEMS) continue
    const message = `the file was skipped, because it has more than ${MAX_ITEMS} keys and list items`
    const hint = 'split the file into smaller files'
    return {
      severity: 'error',
      code: 'import-yaml-size',
      where: `${shown}:${line}:1`,
      id: undefined,
      text: message,
      hint,
    }
  }
  return undefined
}

function compose(tokens: readonly CST.Token[]): Document.Parsed[] {
  // The `failsafe` schema parses every scalar as a string.
  const composer = new Composer({ schema: 'failsafe', uniqueKeys: false, prettyErrors: false, keepSourceTokens: true })
  return [...composer.compose(tokens)]
}

/** The leading items of a long mapping or list. They are already converted to nodes, and their tokens are discarded. */
interface ParsedPrefix {
  readonly entries: Map<string, YamlItem>
  readonly items: YamlItem[]
  size: number
}

type ParsedPrefixes = Map<CST.Token | undefined, ParsedPrefix>
type Block = CST.BlockMap | CST.BlockSequence

/** The number of mapping or list items that are converted to nodes at a time. */
const BATCH = 100

/**
 * Tokenizes the text. The YAML library's tokens need over 100 times as much memory as the text. To save memory, the
 * items of long mappings and lists are converted to nodes in batches, and each batch's tokens are discarded. The result
 * has the converted items in `beginnings`, and everything else in `tokens`.
 */
function parse(
  text: string,
  lines: LineCounter,
): { readonly tokens: CST.Token[]; readonly beginnings: ParsedPrefixes } {
  const parser = new Parser(lines.addNewLine)
  const tokens: CST.Token[] = []
  const beginnings: ParsedPrefixes = new Map()
  const keptWhole = new Set<Block>()
  // A `%TAG` or `%YAML` directive affects the whole document. Parse such a file in one piece, because a batch of items
  // parsed separately would miss the directive.
  const hasDirective = /^%(?:TAG|YAML)/m.test(text)
  lines.addNewLine(0)
  for (const lexeme of new Lexer().lex(text)) {
    tokens.push(...parser.next(lexeme))
    if (hasDirective || !lexeme.endsWith('\n')) continue
    for (const [depth, open] of parser.stack.slice(1, MAX_NESTING_DEPTH).entries()) {
      if (open.type !== 'block-map' && open.type !== 'block-seq') continue
      // The parser may still change the last two items.
      if (open.items.length < BATCH + 2 || keptWhole.has(open)) continue
      if (!takeBatch(open, depth, lines, beginnings)) keptWhole.add(open)
    }
  }
  return { tokens: [...tokens, ...parser.end()], beginnings }
}

/**
 * Converts the first `BATCH` items of a mapping or list to nodes. Returns false if they contain an error, an anchor, an
 * alias or a merge. Such items must be parsed with the rest of the document.
 */
function takeBatch(block: Block, depth: number, lines: LineCounter, beginnings: ParsedPrefixes): boolean {
  const value = { ...block }
  value.items = block.items.slice(0, BATCH)
  const tokens: CST.Token[] = [{ type: 'document', offset: block.offset, start: [], value }]
  if (tooDeep(tokens, depth) !== undefined) return false
  const [document] = compose(tokens)
  if (document === undefined || document.errors.length > 0) return false
  const batch = new Tree(lines, false, beginnings).alone(document)
  if (batch === undefined) return false
  const { node, size } = batch
  const beginning: ParsedPrefix = beginnings.get(block) ?? { entries: new Map(), items: [], size: 0 }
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

const NO_BREAK_SPACE = 'found a no-break space, which YAML does not treat as whitespace'
const NO_COLON = 'key ignored, because no colon follows it'
const QUOTE = 'quote any value inside { } that contains a comma'
const FLATTEN = 'simplify the YAML; the whole document was skipped'

/**
 * The message for each of the parser's error codes. The parser's own messages are not used, because they quote the
 * text.
 */
const PROBLEMS: Readonly<Record<string, string>> = {
  BAD_ALIAS: 'this YAML alias has no anchor or is not allowed here',
  BAD_INDENT: 'wrong indentation',
  BLOCK_AS_IMPLICIT_KEY: 'unexpected multi-line key; check for a missing colon or line break above',
  MISSING_CHAR: 'missing closing quote, bracket or comma',
  MULTILINE_IMPLICIT_KEY: 'a key spans several lines; check for a missing colon',
  TAB_AS_INDENT: 'this line is indented with a tab, and YAML allows only spaces',
  UNEXPECTED_TOKEN: 'unexpected YAML token; check whether the value needs quotes',
}

/** Thrown to abort the recursive tree builder. Never leaves this file. */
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

/**
 * Returns the offset at which the tokens are nested too deeply, if any. Call this before building the document: the
 * YAML library uses recursion, so deep nesting would overflow the stack. This check uses a loop instead.
 */
function tooDeep(tokens: readonly CST.Token[], from = 0): number | undefined {
  let level: CST.Token[] = tokens.flatMap((token) => (token.type === 'document' && token.value ? [token.value] : []))
  for (let depth = from; level.length > 0; depth += 1) {
    if (depth > MAX_NESTING_DEPTH) return level[0]?.offset
    level = level.flatMap((token) =>
      'items' in token
        ? token.items.flatMap(({ key, value }) => [key, value].filter((one) => one !== null && one !== undefined))
        : [],
    )
  }
  return undefined
}

/** A node, and its total node count with all aliases expanded. */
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
  readonly #beginnings: ParsedPrefixes
  #added = 0
  #hasMerge = false

  constructor(lines: LineCounter, hasNamesAlone: boolean, beginnings: ParsedPrefixes) {
    this.#beginnings = beginnings
    this.#lines = lines
    this.#hasNamesAlone = hasNamesAlone
  }

  root({ contents }: Document.Parsed): YamlNode {
    return this.#read(contents).node
  }

  /**
   * Reads part of a document on its own. Returns undefined if the part has a problem or depends on the rest of the
   * document.
   */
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
      const message = `the aliases in this document expand to more than ${MAX_ADDED} values`
      throw new YamlProblem('import-yaml-size', offset, message, FLATTEN)
    }
    const message =
      anchored === 'open'
        ? 'a YAML alias refers to a value that contains the alias itself'
        : 'a YAML alias refers to an anchor that is not defined above it'
    throw new YamlProblem(
      'import-yaml',
      offset,
      message,
      'replace the alias with its value; the whole document was skipped',
    )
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
    // Precedence: the mapping's own keys win, then the merged mappings in order.
    for (const { entries: more } of merged) {
      for (const [name, item] of more) if (!entries.has(name)) entries.set(name, item)
    }
    return { node: { kind: 'map', entries, tag: source.tag }, size }
  }

  #key(key: unknown): string {
    const { node } = this.#read(key)
    if (node.kind === 'scalar') return node.text
    throw new YamlProblem('import-yaml', offsetOf(key), 'a key must be a string', 'use a plain name as the key')
  }

  #mergeable(node: YamlNode, offset: number): readonly YamlMap[] {
    if (node.kind === 'map') return [node]
    if (node.kind === 'list') return node.items.flatMap((item) => this.#mergeable(item.node, offset))
    throw new YamlProblem(
      'import-yaml',
      offset,
      'only mappings can be merged with <<',
      'refer to the anchor of a mapping',
    )
  }

  #span(start: number, end: number): Span {
    const { line, col } = this.#lines.linePos(start)
    // `end` is exclusive, and the last character may be a line break, so use the line of `end - 1`.
    const last = this.#lines.linePos(Math.max(start, end - 1)).line
    return { line, column: col, lastLine: last }
  }
}

/** Returns the offset of each item's dash in a block list. Returns an empty array for a flow list. */
function dashesOf({ srcToken: token }: YAMLSeq): readonly (number | undefined)[] {
  if (token?.type !== 'block-seq') return []
  return token.items.map(({ start }) => start.find(({ type }) => type === 'seq-item-ind')?.offset)
}

const NOTHING: YamlNode = { kind: 'scalar', text: '', isPlain: true, tag: undefined }

/**
 * Checks whether a `<<` key is a merge key. A quoted `<<` is an ordinary key, unless it has the merge tag that go-yaml
 * and yq write.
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
 * Resolves an unquoted scalar with the YAML 1.2 core schema, and returns it as JSON with every digit preserved. Returns
 * undefined for a string. Infinity and NaN are written as Python's `json` module writes them.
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

/** Rewrites a float for JSON, which requires a digit on both sides of the decimal point and forbids leading zeros. */
function jsonFloat(body: string): string {
  const [whole, rest] = splitAt(body, body.search(/[.eE]/))
  const digits = whole.replace(/^0+(?=\d)/, '')
  return `${digits === '' ? '0' : digits}${rest.replace(/^\.(?=$|[eE])/, '')}`
}

function splitAt(text: string, at: number): readonly [string, string] {
  return at === -1 ? [text, ''] : [text.slice(0, at), text.slice(at)]
}
