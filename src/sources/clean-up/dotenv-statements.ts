/**
 * Finds where each assignment of a `.env` file begins and ends. The grammar is that of `hub/dotenv.ts`, which returns
 * values but no positions.
 *
 * A test compares the two over arbitrary text. In addition `dotenv-edit.ts` reads every edited text with
 * `hub/dotenv.ts`, and edits nothing if the two disagree.
 */

export interface Statement {
  readonly name: string
  /** False for a name without `=`, which sets nothing. */
  readonly isSet: boolean
  /** Whether it begins with `export`. */
  readonly isExported: boolean
  /** Where `export` or the name begins. */
  readonly start: number
  /** After the value and its comment, before the end of the line. */
  readonly end: number
  /** After the `=`. */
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
  /** Reads a comment, if there is one, and the end of the line. Reads nothing when something else stands there. */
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
