/** The definition of a command: its name, help, options, arguments and handler. */
import type { Flags, GlobalOptions } from './globals.ts'
import type { Checked, ParameterTable, ValuesOf } from './parameters.ts'
import type { Screen } from './screen.ts'

export interface CommandSpec {
  readonly name: string
  /** One short line that starts with a capitalized verb. */
  readonly summary: string
  readonly description: string
  /** The heading that the parent's help lists this command under. Defaults to `Commands`. */
  readonly group?: string
  readonly examples: readonly string[]
  readonly arguments?: ParameterTable
  /** The hint to show if the user passes too many arguments. */
  readonly excessHint?: string
  readonly options?: ParameterTable
  /** Runs the command and returns its exit status. Absent for a command that only has subcommands. */
  readonly run?: (options: GlobalOptions, screen: Screen, args: object) => Promise<number>
  readonly commands?: readonly CommandSpec[]
}

interface Definition<Options, Arguments> extends Omit<CommandSpec, 'arguments' | 'options' | 'run'> {
  readonly arguments?: Arguments & Checked<Arguments>
  readonly options?: Options & Checked<Options>
  /** Runs the command. Must load the handler with `import()`, so that help and completion start quickly. */
  readonly run?: (options: Flags<Options>, screen: Screen, args: ValuesOf<Arguments>) => Promise<number>
}

/** Defines a command, and type-checks `run` against its options and arguments. */
export function defineCommand<const Options = unknown, const Arguments = unknown>(
  definition: Definition<Options, Arguments>,
): CommandSpec {
  // The cast is safe: `cli/program.ts` parses the command line with this definition's options and arguments, so `run`
  // gets the values that it expects.
  return definition as CommandSpec
}
