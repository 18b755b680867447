/** `plenum backup restore`: fetches the backup, and chooses between one entry, the embedded store and a cluster. */
import { warn } from '../observer.ts'
import type { OpenHub } from '../open-hub.ts'
import { fetchBackup, type StoredBackupOptions } from './find.ts'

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

export async function restoreBackup(hub: OpenHub, options: RestoreBackupOptions): Promise<BackupRestored> {
  const fetched = await fetchBackup(hub, options)
  if (options.entry !== undefined)
    return (await import('./restore-history.ts')).restoreHistory(hub, fetched, options.entry, options)
  if (fetched.backup.proof === undefined) warn(options.observer, `${fetched.backup.name} was never proven`)
  if (hub.target.kind === 'embedded' && !process.env['VAULT_ADDR'])
    return (await import('./restore-store.ts')).restoreStore(hub, fetched, options)
  return (await import('./restore-cluster.ts')).restoreCluster(hub, fetched, options)
}
