/** Parses a command line, runs one command, and turns every failure into messages and an exit status. */
import { CommanderError } from 'commander'
import { describeFailure } from '../base/findings/failure.ts'
import { buildProgram, rejectStrayFlags } from './program.ts'
import type { Io } from '../terminal/io.ts'
import { createScreen } from '../terminal/screen.ts'
import { rejectVaultFlags } from './vault-flags.ts'

/**
 * Runs one command line and returns the exit status. `argv` contains the arguments after `plenum`.
 *
 * Calls in the same process are not fully isolated. They share the working directory and signals. Their child
 * processes, such as an editor or the program of `plenum exec`, inherit the same file descriptors.
 */
export async function run(argv: readonly string[], io: Io): Promise<number> {
  try {
    let status = 0
    const program = await buildProgram(argv, io, (result) => {
      status = result
    })
    if (argv.length === 0) {
      program.outputHelp({ error: true })
      return 2
    }
    const words = withDeepHelp(argv)
    rejectVaultFlags(words)
    rejectStrayFlags(program, words)
    await program.parseAsync(words, { from: 'user' })
    return status
  } catch (error) {
    // Commander has printed help or the version, either on request or because a subcommand was missing.
    if (error instanceof CommanderError) return error.exitCode === 0 ? 0 : 2
    const failure = describeFailure(error)
    const json = argv.includes('--json')
    createScreen({ argv, io, json, color: !argv.includes('--no-color') }).failure(failure)
    return failure.status
  }
}

/**
 * Rewrites `help airflow config` to `airflow config --help`, because commander's own `help` supports only one level.
 */
function withDeepHelp(argv: readonly string[]): string[] {
  const [first, ...words] = argv
  return first === 'help' && words.length > 1 ? [...words, '--help'] : [...argv]
}
