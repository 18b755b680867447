/**
 * Runs a program with its project's secrets, and stays its parent to pass signals on and to remove its files.
 *
 * Invariant: a running program is stopped for a change only when all that its next run needs is ready. The next run
 * starts only when every process of the last one has exited.
 */
import { visible } from '../../base/sensitive/index.ts'
import {
  catchSignals,
  ENDING_SIGNALS,
  type Program,
  type ProgramEnd,
  type ProgramOptions,
  startProgram,
} from '../../base/system/program.ts'
import { type Observer, warn } from '../../core/runtime/observer.ts'
import { findService, type ServiceChoice } from './find-service.ts'
import { type HandOver, handOver, type HandOverOptions } from './hand-over.ts'
import { processEnvOf, withoutLogins } from '../../core/runtime/process-env.ts'

export interface ExecOptions extends ServiceChoice, HandOverOptions, ProgramOptions {
  readonly restart?: boolean | undefined
  /** The pause between two looks for changes, in ms. */
  readonly interval?: number | undefined
}

/** @throws {CommandError | VaultError} */
export async function execService(
  command: readonly string[],
  options: ExecOptions,
  observer: Observer,
): Promise<ProgramEnd> {
  const { restart = false, interval } = options
  const service = await findService(options, observer)
  const { withheld } = service
  const inherited = Object.fromEntries(
    Object.entries(withoutLogins(processEnvOf(options))).filter(([name]) => !withheld.includes(name)),
  )
  let running: Program | undefined
  let next: HandOver | undefined
  let isEnding = false
  // Secrets are read in parallel, so one outage can fail with several messages in turn.
  const warned = new Set<string>()
  const secrets = await service.open({
    secrets: options.secret,
    refreshMs: restart ? interval : 0,
    onError({ message }) {
      if (!warned.has(message)) warn(observer, message, 'the program is left as it is')
      warned.add(message)
    },
    onRecovery() {
      warned.clear()
      warn(observer, 'the secrets are usable again')
    },
    onChange(changed) {
      if (isEnding) return
      const waiting = next
      next = handOver(secrets.fields(), inherited, options)
      if (waiting !== undefined) return waiting.removeFiles()
      warn(observer, `${visible(changed.join(', '))} changed, so the program is restarted`)
      void running?.stop()
    },
  })
  const release = catchSignals((signal) => {
    isEnding ||= ENDING_SIGNALS.includes(signal)
    running?.pass(signal)
  })
  const run = async (given: HandOver): Promise<ProgramEnd> => {
    next = undefined
    try {
      running = startProgram(command, given.env, options)
      if (!restart) void secrets.close()
      const end = await running.ended
      // A one-off command that ends by itself may leave a job in the background, as it may in a shell.
      if (restart || isEnding || typeof end === 'string') await running.stop()
      return end
    } finally {
      given.removeFiles()
    }
  }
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
    release()
  }
}
