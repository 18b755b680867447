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
  /** The ID of a blocked bulk deletion that should be applied to Vault. */
  readonly deleteGone?: string
  /** The ID of a blocked bulk deletion whose entries should stay in Vault. */
  readonly keepGone?: string
}
