/** Warns if the last backup recorded in Vault is missing from its destination. */
import { visible } from '../../base/sensitive/index.ts'
import type { Destination } from '../../core/backups/destination.ts'
import { newestFirst } from '../../core/backups/order.ts'
import type { BackupState } from '../../core/backups/state.ts'
import type { Backup } from '../../core/backups/stored.ts'
import { type Observer, warn } from '../../core/runtime/observer.ts'

/**
 * Warns if the last backup recorded in Vault is missing from the destination `place`. `own` lists this cluster's
 * backups at that destination.
 */
export async function warnIfGone(
  place: Destination,
  { last }: BackupState,
  own: readonly Backup[],
  observer: Observer,
): Promise<void> {
  if (last === undefined || last.place.replace(/\/$/, '') !== place.address.replace(/\/$/, '')) return
  // Do not warn if the destination has `last` or a newer backup. A restore rolls back the backup status in Vault, so
  // `last` may be an old backup that retention has since deleted.
  if (own.some((one) => one.name === last.name || newestFirst(Date.now())(one, last) < 0)) return
  // An unreadable description file is reported by a separate warning.
  if ((await place.list(last.name)).has(`${last.name}.json`)) return
  const others = own.length === 0 ? ', and no earlier backup of this cluster is left' : ''
  warn(
    observer,
    `${visible(last.name)}, the last backup recorded in Vault, is missing from ${place.address}${others}`,
    place.address.startsWith('s3://')
      ? 'a versioned bucket may still have the files: find their delete markers with `aws s3api list-object-versions`, and delete the markers'
      : 'check that the right disk is mounted, or restore the files from a copy',
    'backup-gone',
  )
}
