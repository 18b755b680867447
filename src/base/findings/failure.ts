/**
 * Converts any error into messages, hints and an exit status. The status is 1 if the command failed or found a problem,
 * and 2 for a usage error. Plenum's own errors have a stable kebab-case `code`. Operating system errors are recognised
 * too. Any other error is reported as a bug.
 */
import { explain, type FilePosition, type FindingCode } from './index.ts'
import { CodedError, type CodedErrorOptions, errorCode, errorMessage } from './coded-error.ts'

export interface Problem {
  readonly code: string
  readonly message: string
  readonly hint: string | undefined
  /** The location of the problem, if it is in a file. The message also includes the location. */
  readonly at?: FilePosition | undefined
}

export interface Failure {
  /** The problems to report. Never empty. */
  readonly problems: readonly Problem[]
  readonly status: 1 | 2
}

/** An error that an operation or command throws deliberately, with a code from docs/reference/errors.md. */
export class CommandError extends CodedError<FindingCode> {
  readonly status: 1 | 2
  constructor(code: FindingCode, message: string, options: CodedErrorOptions & { readonly status?: 1 | 2 } = {}) {
    super(code, message, options)
    this.status = options.status ?? 1
  }
}

/** Creates the error for invalid usage of a command or operation. This error makes the CLI exit with status 2. */
export function usageError(message: string, hint?: string): CommandError {
  return new CommandError('call-wrong', message, { hint, status: 2 })
}

/** Reports several problems at once, such as all errors in plenum.yaml or all unresolved references. */
export class ProblemsError extends Error {
  readonly problems: readonly Problem[]
  constructor(problems: readonly Problem[], cause?: unknown) {
    super(problems.map(({ message }) => message).join('\n'), cause === undefined ? undefined : { cause })
    this.problems = problems
  }
}

export function throwIfProblems(problems: readonly Problem[]): void {
  if (problems.length > 0) throw new ProblemsError(problems)
}

/** Hints for file system errors, by error code. */
const SYSTEM_HINTS: ReadonlyMap<string, string> = new Map([
  ['EACCES', "check the path's owner and permissions"],
  ['EPERM', "check the path's owner and permissions"],
  ['EROFS', 'the file system is read-only'],
  ['ENOSPC', 'free up disk space, then run the command again'],
  ['ENOTDIR', 'expected a folder, but found a file'],
  ['EISDIR', 'expected a file, but found a folder'],
  ['EEXIST', 'expected a folder, but found a file'],
])

/** Returns the hint for an operating system error, if there is one. */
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

/** Returns an error's messages as one line, without their hints. */
export function messageOf(error: unknown): string {
  return describeFailure(error)
    .problems.map(({ message }) => message)
    .join('; ')
}

function describeOne(error: unknown): Problem {
  const message = errorMessage(error)
  const code = errorCode(error)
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
