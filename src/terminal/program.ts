/** The command line of `plenum exec` and `plenum run`, which exit as their program has exited. */
import { constants } from 'node:os'
import { isatty } from 'node:tty'
import { CommandError, describeFailure, wrongCall } from '../base/findings/failure.ts'
import type { ProgramEnd, ProgramOptions } from '../base/system/program.ts'
import type { Screen } from './screen.ts'

/** Not SIGSEGV and its like: they would dump this process's memory, with the credentials in it. */
const REPEATED: ReadonlySet<string> = new Set(['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGKILL'])
const AS_SHELLS: Readonly<Record<string, number>> = { 'exec-not-found': 127, 'exec-not-started': 126 }

/** `name` is Plenum's command, and `run` runs the user's. */
export async function exitAsProgram(
  name: string,
  command: readonly string[],
  screen: Screen,
  run: (options: ProgramOptions) => Promise<ProgramEnd>,
): Promise<number> {
  // Without the dashes, Plenum would take the program's -q or -e for its own.
  if (screen.argv.at(-command.length - 1) !== '--')
    throw wrongCall('the program must come after --', `usage: plenum ${name} [options] -- COMMAND`)
  // A terminal sends these to both processes.
  const direct = [0, 1, 2].some((stream) => isatty(stream)) ? (['SIGINT', 'SIGQUIT', 'SIGWINCH'] as const) : []
  try {
    const end = await run({ direct, descriptors: screen.io.descriptors })
    if (typeof end === 'number') return end
    if (REPEATED.has(end)) process.kill(process.pid, end)
    return 128 + constants.signals[end]
  } catch (error) {
    const status = error instanceof CommandError ? AS_SHELLS[error.code] : undefined
    if (status === undefined) throw error
    screen.failure(describeFailure(error))
    return status
  }
}
