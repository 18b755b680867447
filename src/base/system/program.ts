/** Runs a user's program as a child process in the current terminal, and forwards signals to it. */
import { type ChildProcess, spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { CommandError } from '../findings/failure.ts'
import { visible } from '../sensitive/index.ts'
import { ProcessTree, RUN_VARIABLE } from './process-tree.ts'

export interface ProgramOptions {
  /** How long to wait between SIGTERM and SIGKILL when stopping the program's processes, in ms. Default 10,000. */
  readonly killAfter?: number | undefined
  /** Signals that the program already receives directly. They are not forwarded, so that they do not arrive twice. */
  readonly direct?: readonly NodeJS.Signals[] | undefined
  /**
   * Runs the program in its own session, where terminal signals such as Ctrl-C do not reach it directly. Plenum
   * forwards each signal to the program's main process only.
   */
  readonly ownSession?: boolean | undefined
  /** Additional file descriptors (above 2) that the program inherits under the same numbers. Default: none. */
  readonly descriptors?: readonly number[] | undefined
}

/** The exit status, or the signal that terminated the program. */
export type ProgramExit = number | NodeJS.Signals

export interface Program {
  /** Resolves when the program exits. Rejects with a CommandError if the program cannot be started or stopped. */
  readonly ended: Promise<ProgramExit>
  pass(signal: NodeJS.Signals): void
  /** Stops the program and all processes that it started. If stopping fails, `ended` is also rejected. */
  stop(): Promise<void>
}

export const TERMINATION_SIGNALS: readonly NodeJS.Signals[] = ['SIGINT', 'SIGTERM', 'SIGQUIT']
const FORWARDED_SIGNALS: readonly NodeJS.Signals[] = [
  ...TERMINATION_SIGNALS,
  'SIGHUP',
  'SIGUSR1',
  'SIGUSR2',
  'SIGALRM',
  'SIGWINCH',
]

/** Calls `listener` for each signal that should be forwarded to a program. Returns a function that stops listening. */
export function catchSignals(listener: (signal: NodeJS.Signals) => void): () => void {
  for (const signal of FORWARDED_SIGNALS) process.on(signal, listener)
  return () => {
    for (const signal of FORWARDED_SIGNALS) process.off(signal, listener)
  }
}

/** @throws {CommandError} */
export function startProgram(command: readonly string[], env: NodeJS.ProcessEnv, options: ProgramOptions): Program {
  const { killAfter = 10_000, direct = [], ownSession = false } = options
  const runId = randomUUID()
  const child = start(command, { ...env, [RUN_VARIABLE]: runId }, options)
  const root = (): number | undefined => ((child.exitCode ?? child.signalCode) === null ? child.pid : undefined)
  const tree = new ProcessTree(runId, root, ownSession ? child.pid : undefined)
  const { promise: ended, resolve, reject: fail } = Promise.withResolvers<ProgramExit>()
  child.once('exit', (status, signal) => resolve(signal ?? status ?? 1))
  child.on('error', (cause) => fail(notStarted(command, cause)))
  return {
    ended,
    // Signal only the main process, so that the program controls the order in which its workers stop.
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
  // A program uses systemd's sockets only if LISTEN_PID equals the program's PID. That PID is not known in advance, so
  // a shell sets the variable to its own PID and then execs the program.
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
    return new CommandError('exec-not-found', `program ${JSON.stringify(program)} not found`, {
      hint: "check the program name and PATH; to run a shell command, use sh -c '…'",
    })
  return new CommandError('exec-not-started', `cannot start ${visible(program)} (${code})`, {
    hint:
      code === 'E2BIG'
        ? 'the environment variables are too large in total: pass large secrets with --file, or select fewer with --secret'
        : 'check that the program is a file and that you have permission to execute it',
  })
}
