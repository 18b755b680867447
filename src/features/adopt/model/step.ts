/** An item in the list of notes and remaining steps that adopt prints at the end. Never contains a secret value. */
import { NotEditable } from '../../../hub/index.ts'
import { CommandError } from '../../../base/findings/failure.ts'
import { abridged } from '../../../base/text/plural.ts'

export interface Step {
  /** The category of the step. */
  readonly kind:
    | 'wiring'
    | 'database'
    | 'value'
    | 'source'
    | 'proof'
    | 'skipped'
    | 'undefined'
    | 'defect'
    | 'tests'
    | 'deployment'
  readonly text: string
  /** Commands to run in the project's folder. */
  readonly commands: readonly string[]
}

/**
 * A step, and the list to print it in. Steps in `left` must be done to finish the adoption, while `notes` are
 * informational.
 */
export type Item = readonly [list: 'left' | 'notes', kind: Step['kind'], text: string, ...commands: string[]]

/**
 * The command that reruns `plenum adopt`. Before a suggested command with this prefix is printed, the flags of the
 * current run are added to it.
 */
export const RERUN_ADOPT = 'plenum adopt --allow-dirty'
export const REMOVE_OLD: string = `${RERUN_ADOPT} --remove-old`

/** Thrown when Airflow cannot be connected to Vault yet. `commands` lists what the user must run first. */
export class NotWirable extends NotEditable {
  readonly commands: readonly string[]

  constructor(message: string, commands: readonly string[]) {
    super(message)
    this.commands = commands
  }
}

/** The error with which `--remove-old` stops. */
export function stillNeeded(why: string, hint?: string): CommandError {
  return new CommandError('adopt-old-needed', `nothing was removed: ${why}`, { hint })
}

const MAX_NAMES = 6

/** Formats a deduplicated, truncated list of names, such as "a, b, c and 4 more". */
export function someOf(names: Iterable<string>): string {
  return abridged([...new Set(names)], MAX_NAMES)
}

/** Adds `-e` to a Plenum command, unless the environment is the default. */
export function inEnvironment(command: string, { environment }: { readonly environment: string }): string {
  return environment === 'dev' ? command : `${command} -e ${environment}`
}
