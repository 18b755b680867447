/**
 * Runs a program with its project's secrets. Plenum stays running as the parent process to forward signals and clean up
 * the secret files.
 *
 * Invariant: when a secret changes, the program is stopped only after everything for its next run is ready. The next
 * run starts only after all processes of the previous run have exited.
 */
import { visible } from '../../base/sensitive/index.ts'
import {
  catchSignals,
  TERMINATION_SIGNALS,
  type Program,
  type ProgramExit,
  type ProgramOptions,
  startProgram,
} from '../../base/system/program.ts'
import { type Observer, warn } from '../../core/runtime/observer.ts'
import { withoutLogins } from '../../vault/login-variables.ts'
import { allowUnset, findService, type ServiceChoice } from './find-service.ts'
import { type PreparedProgramEnv, prepareProgramEnv, type ProgramEnvOptions } from './program-env.ts'
import { envSourceOf, processEnvOf } from '../../core/runtime/process-env.ts'

export interface ExecOptions extends ServiceChoice, ProgramEnvOptions, ProgramOptions {
  readonly restart?: boolean | undefined
  /** The interval between checks for changed secrets, in ms. */
  readonly interval?: number | undefined
}

/** @throws {CommandError | VaultError} */
export async function execService(
  command: readonly string[],
  options: ExecOptions,
  observer: Observer,
): Promise<ProgramExit> {
  const { restart = false, interval } = options
  const service = await findService(options, observer)
  const { withheld } = service
  const inherited = Object.fromEntries(
    Object.entries(withoutLogins(processEnvOf(options))).filter(([name]) => !withheld.includes(name)),
  )
  let running: Program | undefined
  let next: PreparedProgramEnv | undefined
  let isEnding = false
  // Secrets are read in parallel, so a single outage can produce several different error messages, one after another.
  // Each distinct message is shown only once.
  const warned = new Set<string>()
  const unset = new Set<string>()
  const secrets = await service.open({
    // A value that disappears later is an error, so that the program keeps it.
    mayLack(one) {
      if (running === undefined && allowUnset(options, one, observer)) unset.add(one.name)
      return unset.has(one.name)
    },
    secrets: options.secret,
    refreshMs: restart ? interval : 0,
    onError({ message }) {
      if (!warned.has(message)) warn(observer, message, 'the program keeps running with its current values')
      warned.add(message)
    },
    onRecovery() {
      warned.clear()
      warn(observer, 'the secrets are available again')
    },
    onChange(changed) {
      if (isEnding) return
      const waiting = next
      next = prepareProgramEnv(secrets.fields(), inherited, options)
      if (waiting !== undefined) return waiting.removeFiles()
      warn(observer, `${visible(changed.join(', '))} changed, restarting the program`)
      void running?.stop()
    },
  })
  // An outer command's value must not stand in for a missing one.
  for (const name of unset) inherited[name] = envSourceOf(options).get(name)
  const release = catchSignals((signal) => {
    isEnding ||= TERMINATION_SIGNALS.includes(signal)
    running?.pass(signal)
  })
  const run = async (given: PreparedProgramEnv): Promise<ProgramExit> => {
    next = undefined
    try {
      running = startProgram(command, given.env, options)
      if (!restart) void secrets.close()
      const end = await running.ended
      // Clean up the program's remaining processes, unless it was a one-off command that exited by itself. As in a
      // shell, such a command may leave background jobs running.
      if (restart || isEnding || typeof end === 'string') await running.stop()
      return end
    } finally {
      given.removeFiles()
    }
  }
  try {
    if (secrets.fields().length + unset.size === 0)
      warn(observer, 'the project has no secrets', 'declare them under `secrets:` in plenum.yaml')
    next = prepareProgramEnv(secrets.fields(), inherited, options)
    for (;;) {
      if (next.onDisk !== undefined)
        warn(
          observer,
          `secret files are on disk until the program exits: ${next.onDisk}`,
          'use --files-in to choose a folder, such as a RAM disk',
        )
      const end = await run(next)
      if (next === undefined || isEnding) return end
    }
  } finally {
    next?.removeFiles()
    await secrets.close()
    release()
  }
}
