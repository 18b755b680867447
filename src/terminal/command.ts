/** The definition of a command: its name, help, options and handler. */
import type { Argument, Option } from 'commander'
import type { Screen } from './screen.ts'

/** The positional argument. A list for a command that takes several (`<file...>`). */
export type Positional = string | readonly string[] | undefined

export interface CommandSpec {
  readonly name: string
  readonly summary: string
  readonly description: string
  readonly arguments?: readonly Argument[]
  readonly options?: readonly Option[]
  readonly examples: readonly string[]
  /** Absent for a command that only has subcommands. */
  readonly run?: (options: never, screen: Screen, argument: Positional) => Promise<number>
  readonly commands?: readonly CommandSpec[]
}
