/** An item in the list of notes and remaining steps that adopt prints at the end. Never contains a secret value. */
import { readsKwargsCommand } from '../../../airflow/settings.ts'
import { NotEditable } from '../../../hub/index.ts'
import { CommandError } from '../../../base/findings/failure.ts'
import { abridged } from '../../../base/text/plural.ts'
import { commandLine } from '../../../base/findings/command-line.ts'
import { shellQuote } from '../../../base/text/shell-quote.ts'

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
export type Item = readonly [list: 'left' | 'notes', kind: Step['kind'], text: string, ...commands: Suggested[]]

/** A new run of `plenum adopt`. It is printed with these flags, and with those of the current run. */
export interface Rerun {
  /** Each with its value, such as `--skip wiring`. */
  readonly flags: readonly string[]
  readonly environment?: string
}

export type Suggested = string | Rerun

export const rerunAdopt = (...flags: string[]): Rerun => ({ flags })
export const exceptFlags = (ids: readonly string[]): string[] => ids.map((id) => `--except ${shellQuote(id)}`)

export function suggestedText(command: Suggested): string {
  if (typeof command === 'string') return command
  return commandLine(['adopt --allow-dirty', ...command.flags].join(' '), command.environment)
}

/** Thrown when Airflow cannot be connected to Vault yet. `commands` lists what the user must run first. */
export class NotWirable extends NotEditable {
  readonly commands: readonly Suggested[]

  constructor(message: string, commands: readonly Suggested[]) {
    super(message)
    this.commands = commands
  }
}

/** The refusal if Plenum cannot put its backend on Airflow's PYTHONPATH. */
export function backendRefusal(why: string, airflowVersion: string): NotWirable {
  const text = `Plenum cannot deliver its secrets backend, because ${why}`
  return readsKwargsCommand(airflowVersion)
    ? new NotWirable(
        `${text}. Install the wheel plenum-airflow for every Airflow process (docs/reference/secrets-backend.md)`,
        [rerunAdopt('--backend wheel')],
      )
    : new NotWirable(`${text}. Upgrade it, or accept old values during an outage with --backend provider`, [
        rerunAdopt(),
      ])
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
