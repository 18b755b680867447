/** The options and the result that all kinds of restore share. */
import type { UnfinishedRestore } from '../../core/backups/unfinished-restore.ts'
import type { RevokedRecords } from '../../core/replaced/index.ts'
import type { LoginCheck } from '../rotate/index.ts'
import type { Coverage } from './model/coverage.ts'
import type { StoredBackupOptions } from './find.ts'

export interface RestoreBackupOptions extends StoredBackupOptions {
  /** The single entry to restore, as `id` or `variable:id`. Default: restore everything. */
  readonly entry?: string | undefined
  /**
   * Allow the restore to overwrite an initialised Vault. If that Vault is a cluster, Plenum backs it up first and
   * encrypts the backup for `recipient`.
   */
  readonly replace?: boolean | undefined
  /** With `replace`, also allow rolling back the other environments that share the Vault. Default false. */
  readonly allEnvironments?: boolean | undefined
  readonly recipient?: readonly string[] | undefined
  /**
   * Do not repeat the revocations, removals and retirements made after the backup. Everything that was revoked, removed
   * or retired in that time then works again. Default false.
   */
  readonly leaveOpen?: boolean | undefined
  /** Asks for confirmation. Called before anything is changed, and again before revocations are repeated. */
  readonly approve: (steps: readonly string[], address: string) => Promise<boolean>
}

/** Options for the steps that run in both a real restore and a dry run. In a dry run, `approve` must return false. */
export interface RestoreRun extends RestoreBackupOptions {
  readonly isDryRun: boolean
}

export interface ShutOut {
  /** A description of the event, such as `role:ci was revoked`. */
  readonly what: string
  /**
   * `shut out`: the revocation or removal was reapplied. `open`: it still needs to be reapplied. `left open`: it was
   * skipped because of `leaveOpen`.
   */
  readonly state: 'shut out' | 'open' | 'left open'
  /** Why the revocation or removal was not reapplied. Set if `state` is `open`. */
  readonly reason: string | null
}

export interface AfterRestore {
  readonly revocationLog: Coverage
  /** The revocations, removals and retirements that the restore undid, and whether each was reapplied. */
  readonly shutOut: readonly ShutOut[]
  /** For each restored entry that has a rotate rule, the result of testing whether its value still works. */
  readonly rotated: readonly LoginCheck[]
  /** Why the restore must be run again. Null if it is finished. */
  readonly unfinished: string | null
}

/** The fields of `AfterRestore` are absent if the restore was declined. */
export interface BackupRestored extends Partial<AfterRestore> {
  readonly outcome: 'restored' | 'unchanged' | 'declined'
  /** The backup's name. */
  readonly name: string
  /** The backup or folder that contains the replaced data. */
  readonly before?: string | undefined
  /** When a single entry is restored: each version's number in the backup (`was`) and its new number (`is`). */
  readonly versions?: readonly { readonly was: number; readonly is: number }[]
  /** Notes and follow-up steps for the user. */
  readonly notes: readonly string[]
}

/**
 * The result of replacing a store. `digests` identifies the values that were revoked in the old store. `finishRestore`
 * copies the digests into the restored Vault.
 */
export interface Replaced extends BackupRestored {
  readonly digests?: RevokedRecords | undefined
  /**
   * Set only in a dry run for a single entry. A real run would write this data to the marker file that tracks an
   * unfinished restore.
   */
  readonly planned?: UnfinishedRestore
}
