/** Runs a user's program with this process's terminal, and stays its parent to pass signals on. */
import { type ChildProcess, spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { CommandError } from '../findings/failure.ts'
import { visible } from '../sensitive/index.ts'
import { ProcessTree, RUN_VARIABLE } from './process-tree.ts'

export interface ProgramOptions {
  /** The time from SIGTERM to SIGKILL when the program's processes are stopped, in ms. Default 10,000. */
  readonly killAfter?: number | undefined
  /** The signals that reach the program without help, and must not arrive twice. */
  readonly direct?: readonly NodeJS.Signals[] | undefined
  /** Gives the program a session of its own, so that a terminal's signals reach only it, not its children. */
  readonly ownSession?: boolean | undefined
  /** File descriptors above 2 that the program gets under the same numbers. Default: none. */
  readonly descriptors?: readonly number[] | undefined
}

/** The exit status, or the signal that ended the program. */
export type ProgramEnd = number | NodeJS.Signals

export interface Program {
  /** Rejects with a CommandError if the program cannot be started or stopped. */
  readonly ended: Promise<ProgramEnd>
  pass(signal: NodeJS.Signals): void
  /** Stops the program and every process that it has started. A failure also rejects `ended`. */
  stop(): Promise<void>
}

export const ENDING_SIGNALS: readonly NodeJS.Signals[] = ['SIGINT', 'SIGTERM', 'SIGQUIT']
const PASSED: readonly NodeJS.Signals[] = [...ENDING_SIGNALS, 'SIGHUP', 'SIGUSR1', 'SIGUSR2', 'SIGALRM', 'SIGWINCH']

/** Catches the signals that are meant for a program, until the returned function is called. */
export function catchSignals(listener: (signal: NodeJS.Signals) => void): () => void {
  for (const signal of PASSED) process.on(signal, listener)
  return () => {
    for (const signal of PASSED) process.off(signal, listener)
  }
}

/** @throws {CommandError} */
export function startProgram(command: readonly string[], env: NodeJS.ProcessEnv, options: ProgramOptions): Program {
  const { killAfter = 10_000, direct = [], ownSession = false } = options
  const runId = randomUUID()
  const child = start(command, { ...env, [RUN_VARIABLE]: runId }, options)
  const root = (): number | undefined => ((child.exitCode ?? child.signalCode) === null ? child.pid : undefined)
  const tree = new ProcessTree(runId, root, ownSession ? child.pid : undefined)
  let fail: (error: unknown) => void = () => undefined
  const ended = new Promise<ProgramEnd>((resolve, reject) => {
    fail = reject
    child.once('exit', (status, signal) => resolve(signal ?? status ?? 1))
    child.on('error', (cause) => reject(notStarted(command, cause)))
  })
  return {
    ended,
    // Only the program gets a signal, so that it can shut its workers down in its own order.
    pass(signal) {
      if (!ownSession && direct.includes(signal)) return
      tree
        .scan()
        .finally(() => child.kill(signal))
        .catch(fail)
    },
    stop() {
      const stopped = tree.stop(killAfter)
      stopped.catch(fail)
      return stopped
    },
  }
}

/** @throws {CommandError} */
function start(command: readonly string[], env: NodeJS.ProcessEnv, options: ProgramOptions): ChildProcess {
  const { descriptors = [], ownSession: detached = false } = options
  const stdio = Array.from({ length: Math.max(2, ...descriptors) + 1 }, (_, fd) =>
    fd <= 2 || descriptors.includes(fd) ? fd : 'ignore',
  )
  // A program takes the sockets of systemd only if LISTEN_PID is its own ID, which is not known before it starts.
  const isActivated = env['LISTEN_PID'] === String(process.pid)
  const [program = '', ...args] = isActivated
    ? ['/bin/sh', '-c', 'LISTEN_PID=$$; exec "$@"', 'sh', ...command]
    : command
  try {
    return spawn(program, args, { env, stdio, detached })
  } catch (cause) {
    throw notStarted(command, cause)
  }
}

function notStarted([program = '']: readonly string[], cause: unknown): CommandError {
  const code = cause instanceof Error && 'code' in cause ? String(cause.code) : 'unknown'
  if (code === 'ENOENT' || program === '')
    return new CommandError('exec-not-found', `there is no program ${JSON.stringify(program)}`, {
      hint: "check its name and PATH; a line for a shell needs sh -c '…'",
    })
  return new CommandError('exec-not-started', `${visible(program)} cannot be started (${code})`, {
    hint:
      code === 'E2BIG'
        ? 'the variables are too large together: use --file or --secret'
        : 'see whether it is a file that you may execute',
  })
}
