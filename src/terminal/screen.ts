/**
 * Prints all command-line output, and decides where it goes and how it looks.
 *
 * Rules:
 * - Only data goes to stdout. Everything else goes to stderr.
 * - With `--json`, stdout contains exactly one document, even if the command fails.
 * - There is no colour in a pipe, with NO_COLOR or with `--no-color`.
 * - Messages start in lower case and have no final period, and every error has a hint.
 * - The error code follows the message, because users read the message first and need the code only for lookups.
 * - No secret value passes through this module: callers hold `Sensitive` values, which print as a mask.
 *
 * Invariant: only `verbatim` can emit text that controls the terminal or issues a CI command. A warning or error is
 * always one line. Other output keeps its line feeds, so callers pass names through `visible` to keep them on one line.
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
}

/** Handles all output of one command. Operations also use the screen to report events and to prompt the user. */
export interface Screen extends Observer, Messages {
  /** The command-line arguments after `plenum`. */
  readonly argv: readonly string[]
  readonly json: boolean
  /** Colours for stdout. */
  readonly paint: Paint
  /** Colours for stderr, for use with `say`. */
  readonly stderrPaint: Paint
  /** Prints data to stdout, with control characters escaped. Prints nothing with `--json`: use `document` for that. */
  print(text: string): void
  /** Like `print`, but without escaping. Use it for a value or file contents that the user requested. */
  verbatim(text: string): void
  /** Prints the command's single JSON document, with `formatVersion` added, if `--json` is set. */
  document(value: object): void
  /** Prints a message to stderr, unless `-q` is set. */
  say(text: string): void
  /** Prints a finding to stderr without a prefix, even with `-q`. */
  sayAlways(text: string): void
  /**
   * Prints every problem to stderr. With `--json`, also prints an error document unless the command has already printed
   * a document.
   */
  failure(failure: Failure): void
  /** Whether the command runs in a terminal and can prompt the user. */
  readonly interactive: boolean
  /** The Vault that the command opened last, if any. */
  readonly connection: () => { readonly environment: string; readonly address: string } | undefined
}

/** The version of the `--json` output. It changes only if a field is removed or its meaning changes. */
const FORMAT_VERSION = 1

/** The indent for continuation lines, which aligns them with the text after `plenum: `. */
const INDENT = ' '.repeat('plenum: '.length)

export function createScreen(options: ScreenOptions): Screen {
  const { argv, io, json = false, quiet = false, color } = options
  const wanted = color && supportsColor(io)
  const out = paintFor(wanted && io.stdout.isTTY === true)
  const err = paintFor(wanted && io.stderr.isTTY === true)
  const toStderr = (text: string) => io.stderr.write(`${forTerminal(text)}\n`)
  const tell = (text: string, hint: string | undefined, code: string | undefined) => {
    const message = text.replaceAll('\n', visible)
    toStderr(code === undefined ? message : `${message}  ${err.dim(`[${code}]`)}`)
    if (hint !== undefined) for (const line of hint.split('\n')) toStderr(`${INDENT}${line}`)
  }
  const replacer = (_key: string, value: unknown) => {
    // A command's result may include its options, and the options include the process environment. Omit the
    // environment, because it contains secrets.
    return value === io.env ? undefined : value
  }
  let documented = false
  const interactive = !json && io.stderr.isTTY === true && io.stdin.isTTY === true
  let tellEvent: Observer['tell'] | undefined
  let connection: ReturnType<Screen['connection']>
  const screen: Screen = {
    argv,
    io,
    json,
    quiet,
    paint: out,
    stderrPaint: err,
    print: (text) => screen.verbatim(forTerminal(text)),
    verbatim(text) {
      if (!json) io.stdout.write(`${text}\n`)
    },
    document(value) {
      if (!json || documented) return
      documented = true
      // Leave an array as it is, without `formatVersion`. `airflow config` prints an array, and wrapping it in an
      // object would break the programs that already parse it.
      const versioned = Array.isArray(value) ? value : { formatVersion: FORMAT_VERSION, ...value }
      io.stdout.write(`${printableJson(JSON.stringify(versioned, replacer, 2))}\n`)
    },
    say(text) {
      if (!quiet) toStderr(text)
    },
    sayAlways: toStderr,
    warn(text, hint, code, isUrgent = false) {
      if (isUrgent || !quiet) tell(`${err.warn('warning:')} ${text}`, hint, code)
    },
    fail(message, hint, code) {
      tell(`${err.bad('plenum:')} ${message}`, hint, code)
    },
    annotate(severity, code, text, at) {
      if (at === undefined || io.env['GITHUB_ACTIONS'] !== 'true') return
      const place = { ...at, file: visible(at.file) }
      io.stderr.write(
        `${githubAnnotation({ severity, code, at: place, text: text.split('\n').map(visible).join('\n') })}\n`,
      )
    },
    failure({ problems }) {
      for (const { code, message, hint, at } of problems) {
        screen.fail(message, hint, code)
        screen.annotate('error', code, message, at)
      }
      screen.document({ errors: problems.map(({ code, message, hint }) => ({ code, message, hint })) })
    },
    interactive,
    connection: () => connection,
    tell(event) {
      if (event.kind === 'connected') connection = event
      tellEvent ??= createReporter(screen)
      tellEvent(event)
    },
    person: interactive ? { askSecret: (question) => askSecret(question, io) } : undefined,
  }
  return screen
}

/** A `Paint` without colours, for tests and for text that is not printed to a terminal. */
export const PLAIN: Paint = paintFor(false)

function supportsColor({ env, stdout }: Io): boolean {
  const isSet = (name: string) => (env[name] ?? '') !== ''
  if (isSet('NO_COLOR')) return false
  return isSet('FORCE_COLOR') || isSet('CI') || (stdout.isTTY === true && env['TERM'] !== 'dumb')
}

/** Turns a step or an event, whose JSON has `text`, into a problem, whose JSON has `message`. */
export function withMessage({ text, ...rest }: { readonly text: string }): object {
  return { ...rest, message: text }
}
