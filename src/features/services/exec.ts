/**
 * Runs a program with its project's secrets, and stays its parent to pass signals on and to remove its files.
 *
 * Invariant: a running program is stopped for a change only when all that its next run needs is ready. The next run
 * starts only when every process of the last one has exited.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { visible } from '../../base/sensitive/index.ts'
import { readServiceFile } from '../../vault/service-folder.ts'
import { openSecrets } from '../../vault/service.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { type Observer, warn } from '../../core/runtime/observer.ts'
import { findService, type ServiceChoice } from './find-service.ts'
import { type HandOver, handOver, type HandOverOptions } from './hand-over.ts'
import { processEnvOf } from '../../core/runtime/process-env.ts'
import { ProcessTree, RUN_VARIABLE } from './process-tree.ts'

export interface ExecOptions extends ServiceChoice, HandOverOptions {
  readonly restart?: boolean | undefined
  /** The pause between two looks for changes, in ms. */
  readonly interval?: number | undefined
  /** The time from SIGTERM to SIGKILL when the program's processes are stopped, in ms. Default 10,000. */
  readonly killAfter?: number | undefined
  /** The signals that reach the program without help, and must not arrive twice. */
  readonly direct?: readonly NodeJS.Signals[] | undefined
  /** File descriptors above 2 that the program gets under the same numbers. Default: none. */
  readonly descriptors?: readonly number[] | undefined
}

const ENDING: readonly NodeJS.Signals[] = ['SIGINT', 'SIGTERM', 'SIGQUIT']
const PASSED: readonly NodeJS.Signals[] = [...ENDING, 'SIGHUP', 'SIGUSR1', 'SIGUSR2', 'SIGALRM', 'SIGWINCH']
const LOGIN = /^(?:VAULT|BAO|PLENUM)_(?:\w+_)?(?:TOKEN|ROLE_ID|SECRET_ID|JWT)$/

/** Returns the program's exit status, or the signal that ended it. @throws {CommandError | VaultError} */
export async function execService(
  command: readonly string[],
  options: ExecOptions,
  observer: Observer,
): Promise<number | NodeJS.Signals> {
  const { restart = false, interval, killAfter = 10_000, direct = [], descriptors = [] } = options
  const service = await findService(options, observer)
  const { withheld } = readServiceFile(service.credentials)
  const inherited = Object.fromEntries(
    Object.entries(processEnvOf(options)).filter(([name]) => !LOGIN.test(name) && !withheld.includes(name)),
  )
  let running: { pass(signal: NodeJS.Signals): void; stop(): void } | undefined
  let next: HandOver | undefined
  let isEnding = false
  const secrets = await openSecrets({
    ...service,
    refreshMs: restart ? interval : 0,
    onError: ({ message }) => warn(observer, message, 'the program is left as it is'),
    onChange(changed) {
      if (isEnding) return
      const waiting = next
      next = handOver(secrets.fields(), inherited, options)
      if (waiting !== undefined) return waiting.removeFiles()
      warn(observer, `${visible(changed.join(', '))} changed, so the program is restarted`)
      running?.stop()
    },
  })
  const pass = (signal: NodeJS.Signals) => {
    isEnding ||= ENDING.includes(signal)
    if (!direct.includes(signal)) running?.pass(signal)
  }
  const run = async (given: HandOver): Promise<number | NodeJS.Signals> => {
    next = undefined
    try {
      const runId = randomUUID()
      const child = start(command, { ...given.env, [RUN_VARIABLE]: runId }, descriptors)
      const tree = new ProcessTree(runId, () => ((child.exitCode ?? child.signalCode) === null ? child.pid : undefined))
      const end = await new Promise<number | NodeJS.Signals>((resolve, reject) => {
        running = {
          // Only the program gets a signal, so that it can shut its workers down in its own order.
          pass: (signal) =>
            void tree
              .scan()
              .finally(() => child.kill(signal))
              .catch(reject),
          stop: () => void tree.stop(killAfter).catch(reject),
        }
        child.once('exit', (status, signal) => resolve(signal ?? status ?? 1))
        child.on('error', (cause) => reject(notStarted(command, cause)))
        if (!restart) void secrets.close()
      })
      // A one-off command that ends by itself may leave a job in the background, as it may in a shell.
      if (restart || isEnding || typeof end === 'string') await tree.stop(killAfter)
      return end
    } finally {
      given.removeFiles()
    }
  }
  for (const signal of PASSED) process.on(signal, pass)
  try {
    if (secrets.fields().length === 0) warn(observer, 'the project has no secrets', 'declare them under `secrets:`')
    next = handOver(secrets.fields(), inherited, options)
    for (;;) {
      const end = await run(next)
      if (next === undefined || isEnding) return end
    }
  } finally {
    next?.removeFiles()
    await secrets.close()
    for (const signal of PASSED) process.off(signal, pass)
  }
}

/** @throws {CommandError} */
function start(command: readonly string[], env: NodeJS.ProcessEnv, descriptors: readonly number[]): ChildProcess {
  const stdio = Array.from({ length: Math.max(2, ...descriptors) + 1 }, (_, fd) =>
    fd <= 2 || descriptors.includes(fd) ? fd : 'ignore',
  )
  // A program takes the sockets of systemd only if LISTEN_PID is its own ID, which is not known before it starts.
  const isActivated = env['LISTEN_PID'] === String(process.pid)
  const [program = '', ...args] = isActivated
    ? ['/bin/sh', '-c', 'LISTEN_PID=$$; exec "$@"', 'sh', ...command]
    : command
  try {
    return spawn(program, args, { env, stdio })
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
