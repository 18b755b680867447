/**
 * Parses JSON into the tree of `located-tree.ts`: every entry knows its lines, and numbers stay as they are written,
 * because JavaScript cannot keep all of them.
 *
 * Accepts what Python's `json` writes and reads: `NaN` and `Infinity` as well. The last of several equal keys wins,
 * with a finding. Findings name places and never quote the text.
 */
import { DEEPEST } from '../../base/text/index.ts'
import type { Finding } from './found.ts'
import type { LocatedOptions, Span, YamlItem, YamlNode, YamlScalar } from './located-tree.ts'
import { parseJsonText } from '../../airflow/index.ts'

/** Undefined when the text is not JSON; a finding says where it goes wrong. */
export function readLocatedJson({ shown, text, findings }: LocatedOptions): YamlNode | undefined {
  const reader = new JsonReader(text)
  try {
    const node = reader.readAll()
    for (const { line, first } of reader.duplicates) {
      findings.push({
        ...at(shown, line, 1, 'import-duplicate-key'),
        text: `this key is written twice in its object; the first is in line ${first}`,
        hint: 'remove one of the two',
      })
    }
    return node
  } catch (error) {
    if (!(error instanceof JsonProblem)) throw error
    findings.push({
      ...at(shown, error.line, error.column, 'import-json'),
      text: error.message,
      hint: 'export it again, or correct it here',
    })
    return undefined
  }
}

type JsonCode = 'import-json' | 'import-duplicate-key'

function at(shown: string, line: number, column: number, code: JsonCode): Omit<Finding, 'text' | 'hint'> {
  return { severity: 'error', code, where: `${shown}:${line}:${column}`, id: undefined }
}

/** Ends the recursion. It is caught in this file. */
class JsonProblem extends Error {
  readonly line: number
  readonly column: number

  constructor(message: string, line: number, column: number) {
    super(message)
    this.line = line
    this.column = column
  }
}

const SPACE = /[ \t\n\r]*/y
const PLAIN = /-?(?:\d+(?:\.\d+)?(?:[eE][-+]?\d+)?|Infinity)|true|false|null|NaN/y

/** What people add to JSON from other formats, by how it begins. */
const FOREIGN = [
  ['//', 'JSON allows no comments'],
  ['/*', 'JSON allows no comments'],
  ['#', 'JSON allows no comments'],
  ['```', 'this is the ``` of Markdown, which is no part of the JSON'],
] as const

type Point = Pick<Span, 'line' | 'column'>

class JsonReader {
  readonly duplicates: { readonly line: number; readonly first: number }[] = []
  readonly #text: string
  #offset = 0
  #depth = 0
  #line = 1
  /** The offset at which `#line` begins. */
  #lineStart = 0
  /**
   * Where the next line break is. It is kept, because a text of one line would otherwise be searched to its end for
   * every value.
   */
  #nextBreak: number

  constructor(text: string) {
    this.#text = text
    this.#nextBreak = breakAfter(text, 0)
  }

  readAll(): YamlNode {
    this.#space()
    if (this.#offset === this.#text.length) throw this.#problem('there is nothing in it')
    const node = this.#value()
    this.#space()
    if (this.#offset < this.#text.length) throw this.#problem('there is text after the end of the JSON')
    return node
  }

  #value(): YamlNode {
    this.#depth += 1
    if (this.#depth > DEEPEST) throw this.#problem(`this is nested deeper than ${DEEPEST} levels`)
    const node = this.#nodeAt(this.#text.charAt(this.#offset))
    this.#depth -= 1
    return node
  }

  #nodeAt(first: string): YamlNode {
    if (first === '{') return this.#object()
    if (first === '[') return this.#array()
    if (first === '"') return scalar(this.#string(), false)
    const plain = this.#match(PLAIN)
    if (plain === undefined || plain === '') throw this.#problem('a value is expected here')
    return scalar(plain, true)
  }

  #object(): YamlNode {
    const entries = new Map<string, YamlItem>()
    for (const start of this.#members('}')) {
      if (this.#text.charAt(this.#offset) !== '"') throw this.#problem('a key in double quotes is expected here')
      const name = this.#string()
      this.#space()
      this.#take(':')
      this.#space()
      const node = this.#value()
      const first = entries.get(name)
      if (first !== undefined) this.duplicates.push({ line: start.line, first: first.span.line })
      entries.set(name, { node, span: this.#span(start) })
    }
    return { kind: 'map', entries, tag: undefined }
  }

  #array(): YamlNode {
    const items: YamlItem[] = []
    for (const start of this.#members(']')) items.push({ node: this.#value(), span: this.#span(start) })
    return { kind: 'list', items, tag: undefined }
  }

  /** Moves to the beginning of each member in turn, and yields its position. */
  *#members(end: '}' | ']'): Generator<Point> {
    this.#offset += 1
    this.#space()
    if (this.#text.charAt(this.#offset) === end) {
      this.#offset += 1
      return
    }
    for (;;) {
      yield this.#point()
      this.#space()
      if (this.#text.charAt(this.#offset) === end) break
      this.#take(',')
      this.#space()
      if (this.#text.charAt(this.#offset) === end) throw this.#problem(`JSON allows no comma before this "${end}"`)
    }
    this.#offset += 1
  }

  /** Searches for the closing quote instead of matching the text, because a value may be megabytes long. */
  #string(): string {
    const start = this.#offset
    for (let end = this.#text.indexOf('"', start + 1); end !== -1; end = this.#text.indexOf('"', end + 1)) {
      let first = end
      while (this.#text.charAt(first - 1) === '\\') first -= 1
      if ((end - first) % 2 === 1) continue
      const value = parseJsonText(this.#text.slice(start, end + 1))?.value
      if (typeof value !== 'string')
        throw this.#problem('a text holds a line break or an escape that JSON does not have')
      this.#offset = end + 1
      return value
    }
    throw this.#problem('the text that begins here has no closing quote')
  }

  #take(sign: string): void {
    if (this.#text.charAt(this.#offset) !== sign) throw this.#problem(`a "${sign}" is expected here`)
    this.#offset += 1
  }

  #space(): void {
    this.#match(SPACE)
  }

  #match(expression: RegExp): string | undefined {
    expression.lastIndex = this.#offset
    const match = expression.exec(this.#text)?.[0]
    this.#offset += match?.length ?? 0
    return match
  }

  /** The current line and column. Counts on from the last call, because offsets only grow. */
  #point(): Point {
    while (this.#nextBreak < this.#offset) {
      this.#line += 1
      this.#lineStart = this.#nextBreak + 1
      this.#nextBreak = breakAfter(this.#text, this.#lineStart)
    }
    return { line: this.#line, column: this.#offset - this.#lineStart + 1 }
  }

  #span(start: Point): Span {
    return { ...start, lastLine: this.#point().line }
  }

  #problem(message: string): JsonProblem {
    const { line, column } = this.#point()
    const foreign = FOREIGN.find(([start]) => this.#text.startsWith(start, this.#offset))?.[1]
    return new JsonProblem(foreign ?? message, line, column)
  }
}

function breakAfter(text: string, offset: number): number {
  const at = text.indexOf('\n', offset)
  return at === -1 ? Number.POSITIVE_INFINITY : at
}

function scalar(text: string, isPlain: boolean): YamlScalar {
  return { kind: 'scalar', text, isPlain, tag: undefined }
}
