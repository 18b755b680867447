/** The options and the result that all kinds of restore share. */
import type { StoredBackupOptions } from './find.ts'

export interface RestoreBackupOptions extends StoredBackupOptions {
  /** An id, or `variable:id`. Default: everything. */
  readonly entry?: string | undefined
  /** Allows a Vault that is initialised. A cluster is first backed up for `recipient`. */
  readonly replace?: boolean | undefined
  readonly recipient?: readonly string[] | undefined
  /** Asked once, before anything is changed. */
  readonly approve: (steps: readonly string[], address: string) => Promise<boolean>
}

export interface BackupRestored {
  readonly outcome: 'restored' | 'unchanged' | 'declined'
  /** The backup's name. */
  readonly name: string
  /** The backup or the folder that holds what was replaced. */
  readonly before?: string | undefined
  /** When one entry is restored, this has each version's number in the backup and its number now. */
  readonly versions?: readonly { readonly was: number; readonly is: number }[]
  /** What is left to know or to do. */
  readonly notes: readonly string[]
}
