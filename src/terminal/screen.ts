/**
 * Prints everything that the command line shows, and decides where it goes and how it looks.
 *
 * Rules: only data goes to stdout, everything else to stderr. With `--json` stdout has exactly one document, also if
 * the command fails. There is no colour in a pipe, with NO_COLOR or with `--no-color`. Messages start in lower case and
 * have no full stop, and every refusal has a hint. The code comes after the message, because people read the message
 * first and only look the code up. No secret value passes through here: callers hold `Sensitive`, which prints as a
 * mask.
 *
 * Invariant: no text can control the terminal or give CI a command, except through `verbatim`. A warning or an error is
 * one line. Elsewhere line feeds are kept, so callers pass a name through `visible` to keep it on its line.
 */
import type { Paint } from '../core/plan/index.ts'
import { githubAnnotation } from '../base/findings/index.ts'
import type { Failure } from '../base/findings/failure.ts'
import { visible } from '../base/sensitive/index.ts'
import { printableJson } from '../base/text/printable.ts'
import type { Observer } from '../core/runtime/observer.ts'
import type { Io } from './io.ts'
import { forTerminal, paintFor } from './paint.ts'
import { askSecret } from './question.ts'
import { createReporter, type Messages } from './reporter.ts'

export interface ScreenOptions {
  readonly argv: readonly string[]
  readonly io: Io
  readonly json?: boolean
  readonly quiet?: boolean
  /** False with `--no-color`. */
  readonly color: boolean
  /** As in `Screen`. Default: commands in texts are not changed. */
  readonly calls?: (text: string) => string
}

/** The output of one command. Operations report to it, and ask the person at the terminal through it. */
export interface Screen extends Observer, Messages {
  /** What follows `plenum` on the command line. */
  readonly argv: readonly string[]
  readonly json: boolean
  /** Colours of stdout. */
  readonly paint: Paint
  /** Colours of stderr: for `say`. */
  readonly newsPaint: Paint
  /**
   * Adds the options for the chosen hub and environment to commands that a text names (`callsOfHub`). All methods but
   * `print` do so themselves.
   */
  calls(text: string): string
  /** Prints data to stdout, with control characters escaped. Prints nothing with `--json`: use `document` for that. */
  print(text: string): void
  /** Like `print`, but escapes nothing: for a value or the content of a file that the user asked for. */
  verbatim(text: string): void
  /** Prints the one JSON document of `--json`. */
  document(value: unknown): void
  /** Prints a message to stderr; nothing with `-q`. */
  say(text: string): void
  /** Prints a finding to stderr, also with `-q`, and without a prefix. */
  insist(text: string): void
  /** Prints every problem to stderr. With `--json` also prints the document, unless the command has printed one. */
  failure(failure: Failure): void
  /** Whether there is a person at the terminal who can be asked. */
  readonly interactive: boolean
}

/** Further lines are indented by this, to align with the text after `plenum: `. */
const INDENT = ' '.repeat('plenum: '.length)

export function createScreen(options: ScreenOptions): Screen {
  const { argv, io, json = false, quiet = false, color, calls = (text) => text } = options
  const wanted = color && supportsColor(io)
  const out = paintFor(wanted && io.stdout.isTTY === true)
  const err = paintFor(wanted && io.stderr.isTTY === true)
  const toStderr = (text: string) => io.stderr.write(`${forTerminal(calls(text))}\n`)
  const tell = (text: string, hint: string | undefined, code: string | undefined) => {
    const message = text.replaceAll('\n', visible)
    toStderr(code === undefined ? message : `${message}  ${err.dim(`[${code}]`)}`)
    if (hint !== undefined) for (const line of hint.split('\n')) toStderr(`${INDENT}${line}`)
  }
  const replacer = (key: string, value: unknown) => {
    // Options carry the environment, with its secrets. A result that repeats its options must not print it.
    if (value === io.env) return undefined
    return key === 'hint' && typeof value === 'string' ? calls(value) : value
  }
  let documented = false
  const interactive = io.stdin.isTTY === true && io.stderr.isTTY === true && !json
  let tellEvent: Observer['tell'] | undefined
  const screen: Screen = {
    argv,
    io,
    json,
    quiet,
    paint: out,
    newsPaint: err,
    calls,
    print: (text) => screen.verbatim(forTerminal(text)),
    verbatim(text) {
      if (!json) io.stdout.write(`${text}\n`)
    },
    document(value) {
      if (!json || documented) return
      documented = true
      io.stdout.write(`${printableJson(JSON.stringify(value, replacer, 2))}\n`)
    },
    say(text) {
      if (!quiet) toStderr(text)
    },
    insist: toStderr,
    warn(text, hint, code, isUrgent = false) {
      if (isUrgent || !quiet) tell(`${err.warn('warning:')} ${text}`, hint, code)
    },
    fail(message, hint, code) {
      tell(`${err.bad('plenum:')} ${message}`, hint, code)
    },
    annotate(severity, code, text, at) {
      if (at === undefined || io.env['GITHUB_ACTIONS'] !== 'true') return
      const place = { ...at, file: visible(at.file) }
      io.stderr.write(`${githubAnnotation({ severity, code, at: place, text: visible(text) })}\n`)
    },
    failure({ problems }) {
      for (const { code, message, hint, at } of problems) {
        screen.fail(message, hint, code)
        screen.annotate('error', code, message, at)
      }
      screen.document({ errors: problems.map(({ code, message, hint }) => ({ code, message, hint })) })
    },
    interactive,
    tell(event) {
      tellEvent ??= createReporter(screen)
      tellEvent(event)
    },
    person: interactive ? { askSecret: (question) => askSecret(question, io) } : undefined,
  }
  return screen
}

/** For text that goes nowhere near a terminal, and for tests. */
export const PLAIN: Paint = paintFor(false)

function supportsColor({ env, stdout }: Io): boolean {
  const isSet = (name: string) => (env[name] ?? '') !== ''
  if (isSet('NO_COLOR')) return false
  return isSet('FORCE_COLOR') || isSet('CI') || (stdout.isTTY === true && env['TERM'] !== 'dumb')
}
