/** The options of `plenum sync`, named as on the command line. */
import type { ConflictRule } from './model/index.ts'
import type { DatabaseOptions, ProjectOptions } from '../import/index.ts'

export interface SyncOptions extends ProjectOptions, DatabaseOptions {
  readonly dryRun?: boolean
  readonly onConflict: ConflictRule
  readonly bothWays?: boolean
  readonly only?: readonly string[]
  readonly except?: readonly string[]
  readonly withDefaults?: boolean
  readonly openTeams?: boolean
  /** The name of a set of deletions that sync has stopped at, and that is to be carried out. */
  readonly deleteGone?: string
  /** The name of a set of deletions that sync has stopped at, and whose objects are to stay in Vault. */
  readonly keepGone?: string
}
