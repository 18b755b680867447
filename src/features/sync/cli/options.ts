/** The options of `plenum sync` on the command line. */
import type { SyncOptions } from '../options.ts'
import type { ListenPlace } from '../../../terminal/arguments.ts'
import type { GlobalOptions } from '../../../terminal/globals.ts'

export interface SyncCommandOptions extends GlobalOptions, SyncOptions {
  readonly once?: boolean
  /** In ms, like every duration here. */
  readonly interval: number
  readonly fullEvery?: number
  readonly listen: ListenPlace | 'none'
  readonly printTrigger?: boolean
  readonly port?: number
  readonly status?: boolean
  /** The pass to restore, named by the time of its first deletion, or `last`. */
  readonly undelete?: string
  /** Unix ms. */
  readonly since?: number
  readonly yes?: boolean
}
