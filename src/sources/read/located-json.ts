/**
 * Parses JSON into a `located-tree.ts` tree. Every item records its line numbers, and numbers are kept as written,
 * because JavaScript cannot represent all of them exactly.
 *
 * Accepts everything that Python's `json` module reads and writes, including `NaN` and `Infinity`. A duplicate key is
 * reported as a finding, and its last value wins. Findings give locations and never quote the text.
 */
import { printParseErrorCode, visit } from 'jsonc-parser'
import { MAX_NESTING_DEPTH } from '../../base/text/index.ts'
import type { Finding } from './found.ts'
import type { LocatedOptions, Span, YamlItem, YamlNode } from './located-tree.ts'

/** Parses JSON. If the text is invalid, adds a finding with the location of the error and returns undefined. */
export function readLocatedJson({ shown, text, findings }: LocatedOptions): YamlNode | undefined {
  const add = (code: Finding['code'], { line, column }: Point, message: string, hint: string): void => {
    findings.push({ severity: 'error', code, where: `${shown}:${line}:${column}`, id: undefined, text: message, hint })
  }
  try {
    const { root, duplicates } = parse(text)
    for (const { line, first } of duplicates) {
      const message = `duplicate key in this JSON object (first used on line ${first})`
      add('import-duplicate-key', { line, column: 1 }, message, 'remove one of the two keys')
    }
    return root
  } catch (error) {
    if (!(error instanceof JsonProblem)) throw error
    add('import-json', error.at, error.message, 'export the file again, or fix the JSON')
    return undefined
  }
}

type Point = Pick<Span, 'line' | 'column'>

/** The parser counts from 0. */
const pointAt = (line: number, column: number): Point => ({ line: line + 1, column: column + 1 })

/** Stops the parser, which would otherwise continue after an error. */
class JsonProblem extends Error {
  readonly at: Point

  constructor(message: string, at: Point) {
    super(message)
    this.at = at
  }
}

/** An object or array whose closing bracket has not been read yet. */
interface Container {
  readonly start: Point
  readonly members: Map<string, YamlItem> | YamlItem[]
  key?: { readonly name: string; readonly start: Point }
}

const PYTHON_NUMBER = /(?<=^|[\s,:[])(?:NaN|-?Infinity)\b/g

function parse(text: string): { root: YamlNode | undefined; duplicates: { line: number; first: number }[] } {
  const top: YamlItem[] = []
  const open: Container[] = []
  const duplicates: { line: number; first: number }[] = []
  const attach = (node: YamlNode, start: Point, lastLine: number): void => {
    const { members = top, key } = open.at(-1) ?? {}
    const item = { node, span: { ...(key?.start ?? start), lastLine } }
    if (Array.isArray(members)) members.push(item)
    else if (key !== undefined) {
      const first = members.get(key.name)
      if (first !== undefined) duplicates.push({ line: item.span.line, first: first.span.line })
      members.set(key.name, item)
    }
  }
  const begin = (members: Container['members'], start: Point): void => {
    if (open.push({ start, members }) > MAX_NESTING_DEPTH)
      throw new JsonProblem(`the JSON is nested more than ${MAX_NESTING_DEPTH} levels deep`, start)
  }
  const end = (_offset: number, _length: number, line: number): void => {
    const container = open.pop()
    if (container !== undefined) attach(nodeOf(container), container.start, line + 1)
  }
  const stringAt = (offset: number, length: number): string => JSON.parse(text.slice(offset, offset + length)) as string
  // The parser sees Python's numbers as ordinary ones of the same length. Every value is taken from the original text.
  const masked = text.replaceAll(PYTHON_NUMBER, (word) => '0e'.padEnd(word.length, '0'))
  visit(
    masked,
    {
      onObjectBegin: (_offset, _length, line, column) => begin(new Map(), pointAt(line, column)),
      onArrayBegin: (_offset, _length, line, column) => begin([], pointAt(line, column)),
      onObjectEnd: end,
      onArrayEnd: end,
      onObjectProperty(_name, offset, length, line, column) {
        const container = open.at(-1)
        if (container !== undefined) container.key = { name: stringAt(offset, length), start: pointAt(line, column) }
      },
      onLiteralValue(value: unknown, offset, length, line, column) {
        const isPlain = typeof value !== 'string'
        const written = isPlain ? text.slice(offset, offset + length) : stringAt(offset, length)
        attach({ kind: 'scalar', text: written, isPlain, tag: undefined }, pointAt(line, column), line + 1)
      },
      onError(code, offset, _length, line, column) {
        const message = commonMistake(text, offset) ?? PROBLEMS[printParseErrorCode(code)] ?? 'invalid JSON'
        throw new JsonProblem(message, pointAt(line, column))
      },
    },
    { disallowComments: true },
  )
  return { root: top[0]?.node, duplicates }
}

function nodeOf({ members }: Container): YamlNode {
  return Array.isArray(members)
    ? { kind: 'list', items: members, tag: undefined }
    : { kind: 'map', entries: members, tag: undefined }
}

function commonMistake(text: string, offset: number): string | undefined {
  const [before, after] = [text.slice(0, offset).trimEnd(), text.slice(offset)]
  if (before === '' && after === '') return 'the JSON is empty'
  if (/^(?:#|\/[/*])/.test(after)) return 'comments are not allowed in JSON'
  if (after.startsWith('```')) return 'unexpected Markdown code fence (```) in JSON'
  return before.endsWith(',') && /^[\]}]/.test(after) ? 'a trailing comma is not allowed in JSON' : undefined
}

const PROBLEMS: Partial<Record<ReturnType<typeof printParseErrorCode>, string>> = {
  InvalidSymbol: 'expected a JSON value, or a key in double quotes',
  ValueExpected: 'expected a JSON value',
  PropertyNameExpected: 'expected a key in double quotes',
  ColonExpected: 'expected ":"',
  CommaExpected: 'expected ","',
  CloseBraceExpected: 'expected "}"',
  CloseBracketExpected: 'expected "]"',
  EndOfFileExpected: 'unexpected text after the end of the JSON',
  UnexpectedEndOfString: 'a JSON string has no closing quote on its line',
  InvalidEscapeCharacter: 'a JSON string contains an invalid escape',
}
