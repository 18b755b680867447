/**
 * CLI support for `plenum exec` and `plenum run`. Both commands run a program, and then exit with that program's exit
 * status or signal.
 */
import { constants } from 'node:os'
import { isatty } from 'node:tty'
import { CommandError, describeFailure, usageError } from '../base/findings/failure.ts'
import type { ProgramExit, ProgramOptions } from '../base/system/program.ts'
import type { Screen } from './screen.ts'

/**
 * If one of these signals kills the program, Plenum sends the same signal to itself. SIGSEGV and similar signals are
 * excluded, because a core dump of Plenum would contain credentials.
 */
const RERAISED_SIGNALS: ReadonlySet<string> = new Set(['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGKILL'])
const SHELL_EXIT_STATUSES: Readonly<Record<string, number>> = { 'exec-not-found': 127, 'exec-not-started': 126 }

/**
 * Calls `run` to start the user's program, then exits with the same status or signal. `name` is the Plenum command to
 * show in the usage hint.
 */
export async function exitAsProgram(
  name: string,
  command: readonly string[],
  screen: Screen,
  run: (options: ProgramOptions) => Promise<ProgramExit>,
): Promise<number> {
  // Without `--`, Plenum would parse the program's -q or -e as its own options.
  if (screen.argv.at(-command.length - 1) !== '--')
    throw usageError('the program must come after --', `usage: plenum ${name} [options] -- COMMAND`)
  // A terminal sends these signals directly to both Plenum and the program.
  const direct = [0, 1, 2].some((stream) => isatty(stream)) ? (['SIGINT', 'SIGQUIT', 'SIGWINCH'] as const) : []
  try {
    const end = await run({ direct, descriptors: screen.io.descriptors })
    if (typeof end === 'number') return end
    if (RERAISED_SIGNALS.has(end)) process.kill(process.pid, end)
    return 128 + constants.signals[end]
  } catch (error) {
    const status = error instanceof CommandError ? SHELL_EXIT_STATUSES[error.code] : undefined
    if (status === undefined) throw error
    screen.failure(describeFailure(error))
    return status
  }
}
