/** The options and the result that all kinds of restore share. */
import type { RevokedRecords } from '../../core/replaced/index.ts'
import type { LoginCheck } from '../rotate/index.ts'
import type { Coverage } from './model/coverage.ts'
import type { StoredBackupOptions } from './find.ts'

export interface RestoreBackupOptions extends StoredBackupOptions {
  /** An id, or `variable:id`. Default: everything. */
  readonly entry?: string | undefined
  /** Allows a Vault that is initialised. A cluster is first backed up for `recipient`. */
  readonly replace?: boolean | undefined
  readonly recipient?: readonly string[] | undefined
  /** Accept that what was revoked, removed or retired after the backup works again. Default false. */
  readonly leaveOpen?: boolean | undefined
  /** Asked before anything is changed, and again before anything is shut out. */
  readonly approve: (steps: readonly string[], address: string) => Promise<boolean>
}

export interface ShutOut {
  /** `role:ci was revoked` */
  readonly what: string
  /** `left open` is what `leaveOpen` asks for. */
  readonly state: 'shut out' | 'open' | 'left open'
  /** Why it is open. */
  readonly reason: string | null
}

export interface AfterRestore {
  readonly revocationLog: Coverage
  /** What was revoked, removed or retired after the backup, and came back with it. */
  readonly shutOut: readonly ShutOut[]
  /** The restored entries with a rotate rule, tested at their providers. */
  readonly rotated: readonly LoginCheck[]
  /** Why the restore has to be run again. Null if it is finished. */
  readonly unfinished: string | null
}

/** The fields of `AfterRestore` are absent if the restore was declined. */
export interface BackupRestored extends Partial<AfterRestore> {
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

/** The result of replacing a store, with what `finishRestore` carries over from it. */
export interface Replaced extends BackupRestored {
  readonly digests?: RevokedRecords | undefined
}
