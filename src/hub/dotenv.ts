/**
 * Parses `.env` files like python-dotenv 1.2.4, so that Plenum reads the same values as the hub's own code.
 *
 * - Accepts `KEY=value`, `export KEY=value`, `KEY = value` and `'KEY'=value`. The last assignment wins. A key without
 *   `=` cancels any earlier assignment.
 * - Unquoted values run to the end of the line and are trimmed. A `#` after a space starts a comment.
 * - Single-quoted values are literal and may span lines. The only escapes are `\\` and `\'`.
 * - Double-quoted values may span lines and support the escapes `\\ \' \" \a \b \f \n \r \t \v`.
 * - `${NAME}` and `${NAME:-default}` are expanded in unquoted and double-quoted values, using the process environment,
 *   then earlier lines, then the default, then the empty string. `$NAME` without braces is not expanded.
 *
 * Nothing is executed. There is one deliberate difference: python-dotenv also expands `${NAME}` in single quotes, which
 * corrupts passwords that contain `${`. This parser does not.
 *
 * Invariant: values are wrapped in `Sensitive` as soon as they are read, and problems report a line's number but never
 * its content.
 */
import { CONTROL_ESCAPES } from '../base/text/escapes.ts'
import { EXPANSION_TOO_LARGE, ExpansionBudget } from '../base/text/expansion-budget.ts'
import { type Sensitive, sensitive } from '../base/sensitive/index.ts'

export interface DotenvValue {
  readonly value: Sensitive<string>
  /** The 1-based line number. */
  readonly line: number
  /** The last line of a multi-line quoted value. Otherwise the same as `line`. */
  readonly lastLine: number
  /** The earlier lines that set the same name and are overridden by this one. */
  readonly earlier: readonly number[]
  /** The source of each `${NAME}` expansion in the value, in order. */
  readonly references: readonly DotenvReference[]
  /**
   * The earlier assignments that this value uses through `${NAME}`. An assignment is included even if a later line
   * overrides it. Default: none.
   */
  readonly expands?: readonly Expansion[]
}

type Expansion = Pick<DotenvValue, 'references' | 'expands'>

export interface DotenvReference {
  readonly name: string
  readonly from: 'environment' | 'file' | 'default' | 'nowhere'
  /** True if the reference expanded to an empty string. */
  readonly isEmpty: boolean
}

/**
 * A line that cannot be parsed. No variable name is reported, because what looks like a name may be part of a
 * multi-line secret.
 */
export interface DotenvProblem {
  readonly line: number
  readonly text: string
}

export interface Dotenv {
  readonly values: ReadonlyMap<string, DotenvValue>
  /** The unparsable lines, which python-dotenv would also skip, and the lines that their open quotes swallow. */
  readonly problems: readonly DotenvProblem[]
  /** The lines that have a name but no `=`. Such a line unsets any earlier value of that name. */
  readonly bare: readonly number[]
  /**
   * The lines that look like `NAME=value` but are inside a multi-line value. That is valid, but is also what a missing
   * quote can cause.
   */
  readonly enclosed: readonly number[]
  /** The line at which expansion exceeded its limit. The file then has no values, and this line is its only problem. */
  readonly tooLargeAt?: number
}

/** The position of an assignment, or of a name without `=`, in the file's text. */
export interface DotenvStatement {
  readonly name: string
  /** False for a name without `=`, which sets nothing. */
  readonly isSet: boolean
  readonly isExported: boolean
  /** The offset of `export`, or of the name if there is no `export`. */
  readonly start: number
  /** The offsets of the value as written, including its quotes. */
  readonly valueStart: number
  readonly valueEnd: number
  /** The offset after any trailing comment, before the line break. */
  readonly end: number
}

const EXPORT = /(?:export[^\S\r\n]+)?/y
/** Matches the key, quoted or not, and the optional equals sign with any spaces after it. */
const NAME = /(?:'(?<quoted>[^']+)'|(?<bare>(?!')[^\s=#]+))[^\S\r\n]*(?<equals>=[^\S\r\n]*)?/y
/**
 * Matches a single-quoted value. Escapes are consumed in pairs, so that a final `\\` does not escape the closing quote.
 */
const SINGLE_QUOTED = /'(?<inner>[^'\\]*(?:\\[^][^'\\]*)*)'/y
const DOUBLE_QUOTED = /"(?<inner>[^"\\]*(?:\\[^][^"\\]*)*)"/y
const LINE = /[^\r\n]*/y
const COMMENT_AND_END = /[^\S\r\n]*(?:#[^\r\n]*)?(?=[\r\n]|$)/y
/** Also matches a byte order mark. */
const SPACE = /\s*/y
/** Matches a line that starts with `NAME=`, except for the padded last line of base64. */
const ASSIGNMENT = /^\s*(?:export\s+)?(?:[A-Z_][A-Z\d_]*=(?!=)|[A-Za-z_]\w*\s*=(?!=*["']?\s*$))/

/** Parses a `.env` file. `env` is the process environment, used to expand `${NAME}`. */
export function parseDotenv(text: string, env: EnvSource): Dotenv {
  const values = new Map<string, DotenvValue & { readonly earlier: number[] }>()
  const problems: DotenvProblem[] = []
  const bare: number[] = []
  const enclosed: number[] = []
  const budget = new ExpansionBudget()
  for (const entry of scan(text)) {
    const { line, further } = entry
    if ('problem' in entry) problems.push({ line, text: entry.problem })
    else if (!entry.statement.isSet) {
      values.delete(entry.statement.name)
      bare.push(line)
    } else {
      const { statement, value, lastLine } = entry
      const isLiteral = text.charAt(statement.valueStart) === "'"
      const expanded = isLiteral ? { text: value, references: [] } : expandVariables(value, env, values, budget)
      if (expanded === undefined)
        return {
          values: new Map(),
          problems: [{ line, text: EXPANSION_TOO_LARGE }],
          bare: [],
          enclosed: [],
          tooLargeAt: line,
        }
      const { text: clear, references } = expanded
      // The assignments to a name share one list. A copy for each would need quadratic memory.
      const before = values.get(statement.name)
      const earlier = before?.earlier ?? []
      if (before !== undefined) earlier.push(before.line)
      const expands = references.flatMap(({ name, from }) => (from === 'file' ? (values.get(name) ?? []) : []))
      const found = { value: sensitive(clear), line, lastLine, earlier, references }
      values.set(statement.name, expands.length === 0 ? found : { ...found, expands })
    }
    const isValue = !('problem' in entry) && entry.statement.isSet
    for (const [index, written] of further.entries()) {
      if (isValue && ASSIGNMENT.test(written)) enclosed.push(line + index + 1)
      if (!isValue && /^\s*[^\s#]/.test(written))
        problems.push({ line: line + index + 1, text: `skipped this line: a quote on line ${line} is still open` })
    }
  }
  return { values, problems, bare, enclosed }
}

/** Returns the statements of a `.env` file in order, including overridden ones. */
export function statementsOf(text: string): DotenvStatement[] {
  return [...scan(text)].flatMap((entry) => ('problem' in entry ? [] : entry.statement))
}

/** Returns the names of all variables that are expanded into the value, directly or indirectly. */
export function expandedNames(value: Expansion): string[] {
  const all = new Set([value])
  for (const one of all) for (const above of one.expands ?? []) all.add(above)
  return [...all].flatMap(({ references }) => references.map(({ name }) => name))
}

type Scanned =
  /** `value` has its quotes and escapes removed, and is not yet expanded. */
  | { readonly statement: DotenvStatement; readonly value: string; readonly lastLine: number }
  | { readonly problem: string }

const NO_ASSIGNMENT = 'skipped this line: expected KEY=value'
const UNCLOSED = 'skipped this line: missing closing quote'
const TEXT_AFTER_QUOTE = 'skipped this line: unexpected text after the closing quote'

/** `further` has the text of the statement's lines after its first. */
function* scan(text: string): Generator<Scanned & { readonly line: number; readonly further: readonly string[] }> {
  const reader = new DotenvScanner(text)
  for (reader.read(SPACE); !reader.atEnd; reader.read(SPACE)) {
    const { line, offset } = reader
    if (reader.read(COMMENT_AND_END) !== undefined) continue
    const scanned = readStatement(reader)
    // Skip the rest of a line that has a problem.
    reader.read(LINE)
    yield {
      ...scanned,
      line,
      further: text
        .slice(offset, reader.offset)
        .split(/\r\n|[\r\n]/)
        .slice(1),
    }
  }
}

function readStatement(reader: DotenvScanner): Scanned {
  const start = reader.offset
  const isExported = reader.read(EXPORT)?.[0] !== ''
  const { quoted, bare, equals } = reader.read(NAME)?.groups ?? {}
  const name = quoted ?? bare
  if (name === undefined) return { problem: NO_ASSIGNMENT }
  const isSet = equals !== undefined
  const [valueStart, first] = [reader.offset, reader.peek()]
  const value = isSet ? readValue(reader, first, equals.length > 1) : ''
  if (value === undefined) return { problem: UNCLOSED }
  const valueEnd = first === "'" || first === '"' ? reader.offset : valueStart + value.length
  if (reader.read(COMMENT_AND_END) === undefined) return { problem: isSet ? TEXT_AFTER_QUOTE : NO_ASSIGNMENT }
  const statement = { name, isSet, isExported, start, valueStart, valueEnd, end: reader.offset }
  return { statement, value, lastLine: reader.line }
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
      // `KEY= # comment` has an empty value, but `KEY=#text` has the value `#text`.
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
  budget: ExpansionBudget,
): { readonly text: string; readonly references: readonly DotenvReference[] } | undefined {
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
    if (!budget.spend(replacement)) return undefined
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
 * Finds `${NAME}` and `${NAME:-fallback}` from left to right, caching the positions of the next brace and the next
 * colon. A regular expression would rescan the line from every `${`. On a line with thousands of unclosed `${`, that
 * rescanning takes a minute.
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

/** Scans a string with sticky regular expressions and tracks the line number. */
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

  get offset(): number {
    return this.#offset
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

/** Provides the variables of the process environment, without env files. */
export interface EnvSource {
  get(name: string): string | undefined
  /** Whether `get` hides the variable, because Plenum itself put its value into the shell. */
  isDelivered?(name: string): boolean
}
