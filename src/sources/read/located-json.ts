/**
 * Parses JSON into a `located-tree.ts` tree. Every item records its line numbers, and numbers are kept as written,
 * because JavaScript cannot represent all of them exactly.
 *
 * Accepts everything that Python's `json` module reads and writes, including `NaN` and `Infinity`. A duplicate key is
 * reported as a finding, and its last value wins. Findings give locations and never quote the text.
 */
import { MAX_NESTING_DEPTH } from '../../base/text/index.ts'
import type { Finding } from './found.ts'
import type { LocatedOptions, Span, YamlItem, YamlNode, YamlScalar } from './located-tree.ts'
import { parseJsonText } from '../../airflow/index.ts'

/** Parses JSON. If the text is invalid, adds a finding with the location of the error and returns undefined. */
export function readLocatedJson({ shown, text, findings }: LocatedOptions): YamlNode | undefined {
  const reader = new JsonReader(text)
  try {
    const node = reader.readAll()
    for (const { line, first } of reader.duplicates) {
      findings.push({
        ...at(shown, line, 1, 'import-duplicate-key'),
        text: `duplicate key in this JSON object (first used on line ${first})`,
        hint: 'remove one of the two keys',
      })
    }
    return node
  } catch (error) {
    if (!(error instanceof JsonProblem)) throw error
    findings.push({
      ...at(shown, error.line, error.column, 'import-json'),
      text: error.message,
      hint: 'export the file again, or fix the JSON',
    })
    return undefined
  }
}

type JsonCode = 'import-json' | 'import-duplicate-key'

function at(shown: string, line: number, column: number, code: JsonCode): Omit<Finding, 'text' | 'hint'> {
  return { severity: 'error', code, where: `${shown}:${line}:${column}`, id: undefined }
}

/** Thrown to abort the recursive parser on a syntax error. Never leaves this file. */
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

/**
 * Common mistakes in JSON files, such as comments. Each pair has the characters that start the mistake, and the error
 * message.
 */
const FOREIGN = [
  ['//', 'comments are not allowed in JSON'],
  ['/*', 'comments are not allowed in JSON'],
  ['#', 'comments are not allowed in JSON'],
  ['```', 'unexpected Markdown code fence (```) in JSON'],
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
   * The cached offset of the next line break. Without the cache, every value in a single-line document would trigger a
   * scan to the end.
   */
  #nextBreak: number

  constructor(text: string) {
    this.#text = text
    this.#nextBreak = breakAfter(text, 0)
  }

  readAll(): YamlNode {
    this.#space()
    if (this.#offset === this.#text.length) throw this.#problem('the JSON is empty')
    const node = this.#value()
    this.#space()
    if (this.#offset < this.#text.length) throw this.#problem('unexpected text after the end of the JSON')
    return node
  }

  #value(): YamlNode {
    this.#depth += 1
    if (this.#depth > MAX_NESTING_DEPTH)
      throw this.#problem(`the JSON is nested more than ${MAX_NESTING_DEPTH} levels deep`)
    const node = this.#nodeAt(this.#text.charAt(this.#offset))
    this.#depth -= 1
    return node
  }

  #nodeAt(first: string): YamlNode {
    if (first === '{') return this.#object()
    if (first === '[') return this.#array()
    if (first === '"') return scalar(this.#string(), false)
    const plain = this.#match(PLAIN)
    if (plain === undefined || plain === '') throw this.#problem('expected a JSON value')
    return scalar(plain, true)
  }

  #object(): YamlNode {
    const entries = new Map<string, YamlItem>()
    for (const start of this.#members('}')) {
      if (this.#text.charAt(this.#offset) !== '"') throw this.#problem('expected a key in double quotes')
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

  /** Advances to the start of each member of an object or array, and yields its position. */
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
      if (this.#text.charAt(this.#offset) === end)
        throw this.#problem(`trailing comma before "${end}" is not allowed in JSON`)
    }
    this.#offset += 1
  }

  /**
   * Parses a string. Searches for the closing quote instead of using a regular expression, because a value may be
   * megabytes long.
   */
  #string(): string {
    const start = this.#offset
    for (let end = this.#text.indexOf('"', start + 1); end !== -1; end = this.#text.indexOf('"', end + 1)) {
      let first = end
      while (this.#text.charAt(first - 1) === '\\') first -= 1
      if ((end - first) % 2 === 1) continue
      const value = parseJsonText(this.#text.slice(start, end + 1))?.value
      if (typeof value !== 'string') throw this.#problem('a JSON string contains a line break or an invalid escape')
      this.#offset = end + 1
      return value
    }
    throw this.#problem('unterminated JSON string: missing closing quote')
  }

  #take(sign: string): void {
    if (this.#text.charAt(this.#offset) !== sign) throw this.#problem(`expected "${sign}"`)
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

  /**
   * Returns the current line and column. Continues counting from the previous call, because the offset only increases.
   */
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
