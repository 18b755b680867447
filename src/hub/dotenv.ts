/**
 * Parses `.env` files as python-dotenv 1.2.4 does, so that a value is the same here as in the hub's own code.
 *
 * - `KEY=value`, `export KEY=value`, `KEY = value`, `'KEY'=value`; a key alone sets nothing. The last of several wins.
 * - Unquoted: to the end of the line; a `#` after a blank begins a comment; blanks at both ends are dropped.
 * - 'single': taken as it is, over several lines too; only `\\` and `\'` are escapes.
 * - "double": escapes `\\ \' \" \a \b \f \n \r \t \v`, over several lines too.
 * - `${NAME}` and `${NAME:-default}` in unquoted and double-quoted values: the process environment, then what stands
 *   above in the file, then the default, else nothing. A `$NAME` without braces stays as it is.
 *
 * Nothing is executed. One difference from python-dotenv, on purpose: it expands `${NAME}` in single quotes as well,
 * which garbles passwords that hold a `${`; here single quotes keep what is in them.
 *
 * Invariant: values are wrapped as soon as they are read, and a problem names its line and never its text.
 */
import { CONTROL_ESCAPES } from '../base/text/escapes.ts'
import { type Sensitive, sensitive } from '../base/sensitive/index.ts'

export interface DotenvValue {
  readonly value: Sensitive<string>
  /** Starts at 1. */
  readonly line: number
  /** The last line of a quoted value that has several; otherwise the same as `line`. */
  readonly lastLine: number
  /** Lines above that set the same name and are overridden. */
  readonly earlier: readonly number[]
  /** Where each `${NAME}` in the value got its text, in order. */
  readonly references: readonly DotenvReference[]
  /** The assignments above that `references` took their text from. A later line may have replaced them. Default: none. */
  readonly expands?: readonly DotenvValue[]
}

export interface DotenvReference {
  readonly name: string
  readonly from: 'environment' | 'file' | 'default' | 'nowhere'
  /** Whether it was replaced by the empty string. */
  readonly isEmpty: boolean
}

/**
 * A line that cannot be read. It is reported without a variable's name, because it may continue the value of a line
 * above.
 */
export interface DotenvProblem {
  readonly line: number
  readonly text: string
}

export interface Dotenv {
  readonly values: ReadonlyMap<string, DotenvValue>
  /** Lines that python-dotenv would skip, too. */
  readonly problems: readonly DotenvProblem[]
  /** Lines with a name alone. They set nothing, and remove the value that a line above gave to this name. */
  readonly bare: readonly number[]
}

const EXPORT = /(?:export[^\S\r\n]+)?/y
/** The key (quoted or not) and, where there is one, the equals sign with the blanks behind it. */
const NAME = /(?:'(?<quoted>[^']+)'|(?<bare>(?!')[^\s=#]+))[^\S\r\n]*(?<equals>=[^\S\r\n]*)?/y
/** A backslash takes the next character with it, so that `\\` at the end does not hide the closing quote. */
const SINGLE_QUOTED = /'(?<inner>[^'\\]*(?:\\[^][^'\\]*)*)'/y
const DOUBLE_QUOTED = /"(?<inner>[^"\\]*(?:\\[^][^"\\]*)*)"/y
const LINE = /[^\r\n]*/y
const COMMENT_AND_END = /[^\S\r\n]*(?:#[^\r\n]*)?(?:\r\n|[\r\n]|$)/y
const SPACE = /\s*/y

/** `env` is the process environment, for `${NAME}`. */
export function parseDotenv(text: string, env: EnvSource): Dotenv {
  const values = new Map<string, DotenvValue>()
  const problems: DotenvProblem[] = []
  const bare: number[] = []
  const reader = new DotenvScanner(text.replace(/^\uFEFF/, ''))
  for (;;) {
    reader.read(SPACE)
    if (reader.atEnd) return { values, problems, bare }
    const line = reader.line
    if (reader.read(COMMENT_AND_END) !== undefined) continue
    const statement = readStatement(reader)
    switch (statement.kind) {
      case 'problem':
        reader.read(LINE)
        problems.push({ line, text: statement.text })
        break
      case 'bare':
        values.delete(statement.key)
        bare.push(line)
        break
      case 'assignment': {
        const { key, value, expand, lastLine } = statement
        const { text: clear, references } = expand
          ? expandVariables(value, env, values)
          : { text: value, references: [] }
        const before = values.get(key)
        const earlier = before === undefined ? [] : [...before.earlier, before.line]
        const expands = references.flatMap(({ name, from }) => (from === 'file' ? (values.get(name) ?? []) : []))
        const found = { value: sensitive(clear), line, lastLine, earlier, references }
        values.set(key, expands.length === 0 ? found : { ...found, expands })
      }
    }
  }
}

/** Every variable whose text is part of the value, directly or through another. */
export function expandedNames(value: DotenvValue): string[] {
  const all = new Set([value])
  for (const one of all) for (const above of one.expands ?? []) all.add(above)
  return [...all].flatMap(({ references }) => references.map(({ name }) => name))
}

type Statement =
  | {
      readonly kind: 'assignment'
      readonly key: string
      readonly value: string
      readonly expand: boolean
      readonly lastLine: number
    }
  | { readonly kind: 'bare'; readonly key: string }
  | { readonly kind: 'problem'; readonly text: string }

const NO_ASSIGNMENT = 'this line is not KEY=value and is skipped'
const UNCLOSED = 'a quote is opened here and never closed; this line is skipped'
const BEHIND_QUOTE = 'there is text after the closing quote; this line is skipped'

function readStatement(reader: DotenvScanner): Statement {
  reader.read(EXPORT)
  const name = reader.read(NAME)
  const key = name?.groups?.['quoted'] ?? name?.groups?.['bare']
  if (key === undefined) return { kind: 'problem', text: NO_ASSIGNMENT }
  const equals = name?.groups?.['equals']
  if (equals === undefined) {
    const isAlone = reader.read(COMMENT_AND_END) !== undefined
    return isAlone ? { kind: 'bare', key } : { kind: 'problem', text: NO_ASSIGNMENT }
  }
  const quote = reader.peek()
  const value = readValue(reader, quote, equals.length > 1)
  if (value === undefined) return { kind: 'problem', text: UNCLOSED }
  const lastLine = reader.line
  if (reader.read(COMMENT_AND_END) === undefined) return { kind: 'problem', text: BEHIND_QUOTE }
  return { kind: 'assignment', key, value, expand: quote !== "'", lastLine }
}

function readValue(reader: DotenvScanner, first: string, afterBlank: boolean): string | undefined {
  switch (first) {
    case "'":
      return reader.read(SINGLE_QUOTED)?.groups?.['inner']?.replace(/\\([\\'])/g, '$1')
    case '"': {
      const inner = reader.read(DOUBLE_QUOTED)?.groups?.['inner']
      return inner?.replace(/\\([\\'"abfnrtv])/g, (_, letter: string) => CONTROL_ESCAPES.get(letter) ?? letter)
    }
    case '#':
      // `KEY= # comment` is empty; `KEY=#text` is the text with its sign.
      return afterBlank ? '' : readUnquoted(reader)
    default:
      return readUnquoted(reader)
  }
}

function readUnquoted(reader: DotenvScanner): string | undefined {
  const [line] = reader.read(LINE) ?? []
  return line?.replace(/\s+#.*/, '').trimEnd()
}

function expandVariables(
  value: string,
  env: EnvSource,
  above: ReadonlyMap<string, DotenvValue>,
): { readonly text: string; readonly references: readonly DotenvReference[] } {
  const references: DotenvReference[] = []
  let text = ''
  let behind = 0
  for (const { name, fallback, start, end } of referencesIn(value)) {
    const sources = [
      ['environment', env.get(name)],
      ['file', above.get(name)?.value.reveal()],
      ['default', fallback],
    ] as const
    const [from = 'nowhere', replacement = ''] = sources.find(([, found]) => found !== undefined) ?? []
    references.push({ name, from, isEmpty: replacement === '' })
    text += value.slice(behind, start) + replacement
    behind = end
  }
  return { text: text + value.slice(behind), references }
}

interface WrittenReference {
  readonly name: string
  readonly fallback: string | undefined
  readonly start: number
  readonly end: number
}

/**
 * Finds `${NAME}` and `${NAME:-fallback}`, from left to right. The positions of the next brace and colon are kept: a
 * regular expression would search for them anew from every `${`, and a line with thousands that are never closed would
 * take a minute.
 */
function* referencesIn(value: string): Generator<WrittenReference> {
  let [brace, colon, at] = [-1, -1, 0]
  for (;;) {
    const start = value.indexOf('${', at)
    const from = start + 2
    if (start === -1) return
    if (brace < from) brace = value.indexOf('}', from)
    if (brace === -1) return
    if (colon < from) colon = value.indexOf(':', from)
    if (colon === -1) colon = value.length
    const isBare = brace < colon
    if (isBare || value[colon + 1] === '-') {
      const fallback = isBare ? undefined : value.slice(colon + 2, brace)
      yield { name: value.slice(from, isBare ? brace : colon), fallback, start, end: brace + 1 }
      at = brace + 1
    } else {
      at = from
    }
  }
}

/** Reads a text from start to end with sticky regular expressions, and counts its lines. */
class DotenvScanner {
  readonly #text: string
  #offset = 0
  #line = 1

  constructor(text: string) {
    this.#text = text
  }

  get atEnd(): boolean {
    return this.#offset >= this.#text.length
  }

  /** The line of the next character. */
  get line(): number {
    return this.#line
  }

  peek(): string {
    return this.#text.charAt(this.#offset)
  }

  read(expression: RegExp): RegExpExecArray | undefined {
    expression.lastIndex = this.#offset
    const match = expression.exec(this.#text)
    if (match === null) return undefined
    this.#offset += match[0].length
    this.#line += match[0].match(/\r\n|[\r\n]/g)?.length ?? 0
    return match
  }
}

/** The process environment only. */
export interface EnvSource {
  get(name: string): string | undefined
}
