/** `plenum backup restore`: fetches the backup, and chooses between one entry, the embedded store and a cluster. */
import { warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { findBackup, openBackup } from './find.ts'
import type { RestoreBackupOptions, BackupRestored } from './restore-options.ts'

export async function restoreBackup(hub: OpenHub, options: RestoreBackupOptions): Promise<BackupRestored> {
  const fetched = await openBackup(hub, await findBackup(hub, options), options)
  if (options.entry !== undefined)
    return (await import('./restore-history.ts')).restoreHistory(hub, fetched, options.entry, options)
  if (fetched.backup.proof === undefined) warn(options.observer, `${fetched.backup.name} was never proven`)
  if (hub.target.kind === 'embedded' && !hub.env.get('VAULT_ADDR'))
    return (await import('./restore-store.ts')).restoreStore(hub, fetched, options)
  return (await import('./restore-cluster.ts')).restoreCluster(hub, fetched, options)
}
