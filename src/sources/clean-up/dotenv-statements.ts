/**
 * Finds the start and end of each assignment in a `.env` file. It uses the same grammar as `hub/dotenv.ts`, which
 * returns values but not positions.
 *
 * A test compares the two parsers on arbitrary input. In addition, `dotenv-edit.ts` parses every edited file with
 * `hub/dotenv.ts`, and edits nothing if the parsers disagree.
 */

export interface Statement {
  readonly name: string
  /** False for a name without `=`, which sets nothing. */
  readonly isSet: boolean
  /** Whether the statement starts with `export`. */
  readonly isExported: boolean
  /** The offset of `export`, or of the name if there is no `export`. */
  readonly start: number
  /** The offset after the value and any trailing comment, before the line break. */
  readonly end: number
  /** The offset of the value, after the `=`. */
  readonly valueStart: number
}

const SPACE = /\s*/y
const EXPORT = /(?:export[^\S\r\n]+)?/y
const NAME = /(?:'(?<quoted>[^']+)'|(?<bare>(?!')[^\s=#]+))[^\S\r\n]*(?<equals>=[^\S\r\n]*)?/y
const SINGLE_QUOTED = /'[^'\\]*(?:\\[^][^'\\]*)*'/y
const DOUBLE_QUOTED = /"[^"\\]*(?:\\[^][^"\\]*)*"/y
const LINE = /[^\r\n]*/y
const COMMENT = /[^\S\r\n]*(?:#[^\r\n]*)?/y
const LINE_END = /\r\n|[\r\n]|$/y

export function statementsOf(text: string): Statement[] {
  const statements: Statement[] = []
  let at = 0
  const read = (expression: RegExp): RegExpExecArray | undefined => {
    expression.lastIndex = at
    const match = expression.exec(text) ?? undefined
    at += match?.[0].length ?? 0
    return match
  }
  /**
   * Consumes the end of a line: an optional comment and the line break. Returns the offset of the line break. If the
   * line has any other text left, consumes nothing and returns undefined.
   */
  const readRest = (): number | undefined => {
    const before = at
    read(COMMENT)
    const end = at
    if (read(LINE_END) !== undefined) return end
    at = before
    return undefined
  }
  const readStatement = (): Statement | undefined => {
    const start = at
    const isExported = read(EXPORT)?.[0] !== ''
    const groups = read(NAME)?.groups
    const name = groups?.['quoted'] ?? groups?.['bare']
    if (name === undefined) return undefined
    const isSet = groups?.['equals'] !== undefined
    const from = at
    if (isSet && read(valueAt(text.charAt(at))) === undefined) return undefined
    const end = readRest()
    return end === undefined ? undefined : { name, isSet, isExported, start, end, valueStart: from }
  }
  for (;;) {
    read(SPACE)
    if (at >= text.length) return statements
    if (readRest() !== undefined) continue
    const statement = readStatement()
    if (statement === undefined) read(LINE)
    else statements.push(statement)
  }
}

export function valueAt(first: string): RegExp {
  return first === "'" ? SINGLE_QUOTED : first === '"' ? DOUBLE_QUOTED : LINE
}
