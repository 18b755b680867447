/** One item of the list with which an adoption ends. It holds no value. */
import { NotEditable } from '../../../hub/index.ts'
import { abridged } from '../../../base/text/plural.ts'

export interface Step {
  /** docs/adopt.md explains each. */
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
  /** To run in the project's folder. */
  readonly commands: readonly string[]
}

/** A step, and whether it keeps the project from being adopted. */
export type Item = readonly [list: 'left' | 'notes', kind: Step['kind'], text: string, ...commands: string[]]

/** The verdict adds this run's choices to a command that starts so. */
export const AGAIN = 'plenum adopt --allow-dirty'

/** Airflow cannot be connected to Vault until the user has run these commands. */
export class NotWirable extends NotEditable {
  readonly commands: readonly string[]

  constructor(message: string, commands: readonly string[]) {
    super(message)
    this.commands = commands
  }
}

const MAX_NAMES = 6

/** `a, b, c and 4 more` */
export function someOf(names: Iterable<string>): string {
  return abridged([...new Set(names)], MAX_NAMES)
}

/** Adds `-e` to a command of Plenum, unless the environment is the default. */
export function inEnvironment(command: string, { environment }: { readonly environment: string }): string {
  return environment === 'dev' ? command : `${command} -e ${environment}`
}
