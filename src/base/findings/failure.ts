/**
 * Turns every error into messages that say what to do next, and an exit status: 1 if the command failed or found a
 * problem, 2 if it was called wrongly. Plenum's own errors have a stable `code` in kebab-case. Any other error is a
 * bug, and its message says so, unless it comes from the operating system.
 */
import { explain, type FilePlace, type FindingCode } from './index.ts'
import { CodedError, type CodedErrorOptions } from './coded-error.ts'

export interface Problem {
  readonly code: string
  readonly message: string
  readonly hint: string | undefined
  /** The place in a file, if the problem is in one. The message names it too. */
  readonly at?: FilePlace | undefined
}

export interface Failure {
  /** At least one. */
  readonly problems: readonly Problem[]
  readonly status: 1 | 2
}

/** An error that an operation or a command raises itself, with a code from docs/errors.md. */
export class CommandError extends CodedError<FindingCode> {
  readonly status: 1 | 2
  constructor(code: FindingCode, message: string, options: CodedErrorOptions & { readonly status?: 1 | 2 } = {}) {
    super(code, message, options)
    this.status = options.status ?? 1
  }
}

/** The command or operation was called wrongly: exit status 2. */
export function wrongCall(message: string, hint?: string): CommandError {
  return new CommandError('call-wrong', message, { hint, status: 2 })
}

/** Several problems found at once: everything wrong with plenum.yaml, every reference that leads nowhere. */
export class ProblemsError extends Error {
  readonly problems: readonly Problem[]
  constructor(problems: readonly Problem[], cause?: unknown) {
    super(problems.map(({ message }) => message).join('\n'), cause === undefined ? undefined : { cause })
    this.problems = problems
  }
}

/** Hints for errors of the operating system about files. */
const SYSTEM_HINTS: ReadonlyMap<string, string> = new Map([
  ['EACCES', 'see who owns it and what its permissions allow'],
  ['EPERM', 'see who owns it and what its permissions allow'],
  ['EROFS', 'the file system is read-only'],
  ['ENOSPC', 'make room on the disk and run it again'],
  ['ENOTDIR', 'there is a file where a folder is needed'],
  ['EISDIR', 'there is a folder where a file is needed'],
  ['EEXIST', 'there is a file where a folder is needed'],
])

/** What to do about an error of the operating system. */
export function systemHint(error: unknown): string | undefined {
  return error instanceof Error && 'code' in error ? SYSTEM_HINTS.get(String(error.code)) : undefined
}

export function describeFailure(error: unknown): Failure {
  if (error instanceof CommandError) {
    return {
      problems: [{ code: error.code, message: error.message, hint: error.hint ?? explain(error.code)?.hint }],
      status: error.status,
    }
  }
  if (error instanceof ProblemsError) return { problems: error.problems, status: 1 }
  return { problems: [describeOne(error)], status: 1 }
}

function describeOne(error: unknown): Problem {
  const message = error instanceof Error ? error.message : String(error)
  const code = error instanceof Error && 'code' in error && typeof error.code === 'string' ? error.code : undefined
  if (code !== undefined && /^[a-z]+(?:-[a-z0-9]+)+$/.test(code)) {
    const hint =
      error instanceof Error && 'hint' in error && typeof error.hint === 'string' ? error.hint : explain(code)?.hint
    return { code, message, hint }
  }
  if (code !== undefined && error instanceof Error && 'syscall' in error) {
    return { code: 'system', message, hint: systemHint(error) }
  }
  return {
    code: 'internal',
    message: `internal error: ${message}`,
    hint: explain('internal')?.hint,
  }
}
