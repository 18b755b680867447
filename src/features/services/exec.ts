/**
 * Runs a program with its project's secrets, and stays its parent to pass signals on and to remove its files.
 *
 * Invariant: a running program is stopped for a change only when all that its next run needs is ready.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { visible } from '../../base/sensitive/index.ts'
import { readServiceFile } from '../../vault/service-folder.ts'
import { openSecrets } from '../../vault/service.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { type Observer, warn } from '../../core/runtime/observer.ts'
import { findService, type ServiceChoice } from './find-service.ts'
import { type HandOver, handOver, type HandOverOptions } from './hand-over.ts'
import { processEnvOf } from '../../core/runtime/process-env.ts'

export interface ExecOptions extends ServiceChoice, HandOverOptions {
  readonly restart?: boolean | undefined
  /** The pause between two looks for changes, in ms. */
  readonly interval?: number | undefined
  /** How long the program has to end for a restart, in ms. Default 10,000. */
  readonly killAfter?: number | undefined
  /** The signals that reach the program without help, and must not arrive twice. */
  readonly direct?: readonly NodeJS.Signals[] | undefined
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
  const { restart = false, interval, killAfter = 10_000, direct = [] } = options
  const service = await findService(options, observer)
  const { withheld } = readServiceFile(service.credentials)
  const inherited = Object.fromEntries(
    Object.entries(processEnvOf(options)).filter(([name]) => !LOGIN.test(name) && !withheld.includes(name)),
  )
  let child: ChildProcess | undefined
  let next: HandOver | undefined
  let isEnding = false
  const secrets = await openSecrets({
    ...service,
    refreshMs: restart ? interval : 0,
    onError: ({ message }) => warn(observer, message, 'the program is left as it is'),
    onChange(changed) {
      if (isEnding) return
      const [waiting, running] = [next, child]
      next = handOver(secrets.fields(), inherited, options)
      if (waiting !== undefined) return waiting.removeFiles()
      warn(observer, `${visible(changed.join(', '))} changed, so the program is restarted`)
      running?.kill('SIGTERM')
      setTimeout(() => running?.kill('SIGKILL'), killAfter).unref()
    },
  })
  const pass = (signal: NodeJS.Signals) => {
    isEnding ||= ENDING.includes(signal)
    if (!direct.includes(signal)) child?.kill(signal)
  }
  const run = async (given: HandOver): Promise<number | NodeJS.Signals> => {
    const [program = '', ...args] = command
    next = undefined
    try {
      child = spawn(program, args, { env: given.env, stdio: 'inherit' })
      if (!restart) void secrets.close()
      const [status, signal] = await once(child, 'exit')
      return status ?? signal
    } catch (cause) {
      throw notStarted(program, cause)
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

function notStarted(program: string, cause: unknown): CommandError {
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
