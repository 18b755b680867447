/**
 * Parses the files that `env_file` names, and the project's `.env`, as docker compose reads them. Python-dotenv reads
 * them otherwise (`hub/dotenv.ts`). The rules of compose:
 *
 * - `KEY=value`, `KEY: value`, `export KEY=value`; names of letters, digits and `_ . - [ ]`; a name alone gets its
 *   value from the environment.
 * - Unquoted: to the end of the line; ` #` (a blank, then the sign) begins a comment; blanks at both ends go.
 * - 'single': literal, over several lines too; only `\'` is an escape.
 * - "double": escapes `\a \b \c? \f \n \r \t \v \\ \" \$` and `\0` with octal digits; then interpolation.
 * - Interpolation with every form of compose files, `$NAME` included, in unquoted and double-quoted values.
 *
 * One difference, on purpose: compose refuses the whole file for one bad line. Here the line is a problem, and the rest
 * is read.
 *
 * Invariant: values are wrapped as soon as they are read, and a problem names its line and never its text.
 */
import { CONTROL_ESCAPES } from '../../../base/text/escapes.ts'
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import { isRestOfValue, REST_OF_VALUE } from '../rest-of-value.ts'
import { NO_TRACE, passedThrough, type Trace, type TraceOf } from '../variable-trace.ts'
import { type Interpolated, interpolate, type Lookup, traceOfText } from './interpolation.ts'

export interface EnvFileValue {
  readonly value: Sensitive<string>
  /** From 1, both included. */
  readonly line: number
  readonly lastLine: number
  /** Whether it refers to a variable that is set nowhere, in whose place there is nothing. */
  readonly hasUnset: boolean
  readonly trace: Trace
}

export interface EnvFileProblem {
  readonly line: number
  readonly name: string | undefined
  readonly text: string
}

export interface EnvFileContent {
  /** The last of several with one name wins. */
  readonly values: ReadonlyMap<string, EnvFileValue>
  readonly problems: readonly EnvFileProblem[]
}

/**
 * A variable in a value is looked up with `lookUp`, then above in the file, then with `before`. `traceOf` covers the
 * variables of both functions.
 */
export function parseEnvFile(
  text: string,
  lookUp: Lookup,
  before: Lookup = nothing,
  traceOf: TraceOf = () => NO_TRACE,
): EnvFileContent {
  return new EnvFileParser(text, lookUp, before, traceOf, interpolate).parse()
}

/** Like `parseEnvFile`, but references such as `${X:-y}` stay as they are written. */
export function parseEnvTemplates(text: string): EnvFileContent {
  return new EnvFileParser(text, nothing, nothing, () => NO_TRACE, literal).parse()
}

function nothing(): undefined {
  return undefined
}

const KEY =
  /(?:export\s+)?(?<name>[\p{L}\p{N}_.\-[\]]+)[\t\v\f\r \u0085\u00a0]*(?:(?<sign>[=:])[\t\v\f\r \u0085\u00a0]*|(?=\n|$))/uy
const SINGLE = /'(?<inner>[^'\\]*(?:\\[^][^'\\]*)*)'/y
const DOUBLE = /"(?<inner>[^"\\]*(?:\\[^][^"\\]*)*)"/y
const LINE = /[^\n]*/y
const SKIPPED = /(?:\s+|#[^\n]*)*/y

class EnvFileParser {
  readonly #text: string
  readonly #lines: readonly string[]
  readonly #lookUp: Lookup
  readonly #before: Lookup
  readonly #outerTraceOf: TraceOf
  readonly #fill: typeof interpolate
  readonly #values = new Map<string, EnvFileValue>()
  readonly #problems: EnvFileProblem[] = []
  #offset = 0
  #line = 1
  /** The last line that is no assignment. */
  #brokenLine = -1

  constructor(text: string, lookUp: Lookup, before: Lookup, traceOf: TraceOf, fill: typeof interpolate) {
    this.#outerTraceOf = traceOf
    this.#fill = fill
    this.#text = text
    this.#lines = text.split('\n')
    this.#lookUp = lookUp
    this.#before = before
  }

  parse(): EnvFileContent {
    for (;;) {
      this.#read(SKIPPED)
      if (this.#offset >= this.#text.length) return { values: this.#values, problems: this.#problems }
      const line = this.#line
      const key = this.#read(KEY)?.groups
      const name = key?.['name']
      if (name === undefined) {
        this.#problem(line, undefined, 'this line is not NAME=value and is skipped')
        this.#read(LINE)
      } else if (key?.['sign'] === undefined) {
        const value = this.#lookUp(name)
        if (value === undefined) this.#brokenLine = line
        else {
          const trace = passedThrough(this.#traceOf(name), value)
          this.#values.set(name, { value: sensitive(value), line, lastLine: line, hasUnset: false, trace })
        }
      } else {
        this.#assign(name, line)
      }
    }
  }

  #assign(name: string, line: number): void {
    const quote = this.#text.charAt(this.#offset)
    const clear = quote === "'" ? this.#single() : quote === '"' ? this.#double() : this.#unquoted()
    const above = { isBroken: this.#brokenLine === line - 1, text: this.#lines[line - 2] }
    if (clear === undefined) {
      // The name is left out: the line may continue the value of one above it.
      this.#problem(line, undefined, 'a quote is opened here and never closed')
      // Nobody can tell where the value was meant to end, but the lines that follow may be complete.
      this.#read(LINE)
    } else if (clear.kind === 'text' && isRestOfValue(name, clear.text, above)) {
      this.#problem(line, undefined, REST_OF_VALUE)
    } else if (clear.kind === 'text') {
      const { text, hasUnset } = clear
      const trace = traceOfText(clear, this.#traceOf)
      this.#values.set(name, { value: sensitive(text), line, lastLine: this.#line, hasUnset, trace })
    } else {
      this.#problem(line, name, refusalText(clear))
    }
  }

  #single(): Interpolated | undefined {
    const inner = this.#read(SINGLE)?.groups?.['inner']
    return inner === undefined ? undefined : literal(inner.replaceAll("\\'", "'"))
  }

  #double(): Interpolated | undefined {
    const inner = this.#read(DOUBLE)?.groups?.['inner']
    return inner === undefined ? undefined : this.#fill(unescape(inner), this.#valueOf)
  }

  #unquoted(): Interpolated | undefined {
    const [line = ''] = this.#read(LINE) ?? []
    const comment = line.indexOf(' #')
    return this.#fill(withoutTrailingSpaces(comment === -1 ? line : line.slice(0, comment)), this.#valueOf)
  }

  readonly #valueOf: Lookup = (name) =>
    this.#lookUp(name) ?? this.#values.get(name)?.value.reveal() ?? this.#before(name)

  readonly #traceOf: TraceOf = (name) =>
    (this.#lookUp(name) === undefined ? this.#values.get(name)?.trace : undefined) ?? this.#outerTraceOf(name)

  #problem(line: number, name: string | undefined, text: string): void {
    this.#brokenLine = line
    this.#problems.push({ line, name, text })
  }

  #read(expression: RegExp): RegExpExecArray | undefined {
    expression.lastIndex = this.#offset
    const match = expression.exec(this.#text)
    if (match === null) return undefined
    this.#offset += match[0].length
    for (let at = match[0].indexOf('\n'); at !== -1; at = match[0].indexOf('\n', at + 1)) this.#line += 1
    return match
  }
}

/** Removes what Go takes for blanks: unlike in JavaScript, a byte order mark is none, and U+0085 is one. */
function withoutTrailingSpaces(text: string): string {
  let end = text.length
  while (end > 0 && /[^\S\uFEFF]|\u0085/.test(text.charAt(end - 1))) end -= 1
  return text.slice(0, end)
}

export function refusalText(refusal: Exclude<Interpolated, { kind: 'text' }>): string {
  return refusal.kind === 'required'
    ? 'a $ in it is read as a variable that has to be set, and is set nowhere'
    : 'a ${…} in it is none that compose understands; a dollar sign that is meant is written $$'
}

function literal(text: string): Interpolated {
  return { kind: 'text', text, used: [], defaulted: [], tested: [], hasUnset: false, hasEmpty: false }
}

const ESCAPES: ReadonlyMap<string, string> = new Map([...CONTROL_ESCAPES, ['\\', '\\']])

/** Replaces the escapes in the same order as compose: first `\"`, then all others. */
function unescape(inner: string): string {
  return inner
    .replaceAll('\\"', '"')
    .replaceAll(/\\(?:([abfnrtv$"\\])|0(\d{0,3}))/g, (_, letter?: string, octal?: string) => {
      // Interpolation turns it into one `$` again.
      if (letter === '$') return '$$'
      if (letter !== undefined) return ESCAPES.get(letter) ?? letter
      const digits = octal ?? ''
      return /^[0-3][0-7]{2}$/.test(digits) ? String.fromCharCode(Number.parseInt(digits, 8)) : `\\${digits}`
    })
}
