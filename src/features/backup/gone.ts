/** Warns if the last backup that Vault has recorded is no longer where it was stored. */
import { visible } from '../../base/sensitive/index.ts'
import type { Destination } from '../../core/backups/destination.ts'
import { newestFirst } from '../../core/backups/order.ts'
import type { BackupState } from '../../core/backups/state.ts'
import type { Backup } from '../../core/backups/stored.ts'
import { type Observer, warn } from '../../core/runtime/observer.ts'

/** `own` are the backups there that are of the record's cluster. */
export async function warnIfGone(
  place: Destination,
  { last }: BackupState,
  own: readonly Backup[],
  observer: Observer,
): Promise<void> {
  if (last === undefined || last.place.replace(/\/$/, '') !== place.address.replace(/\/$/, '')) return
  // A restore brings back an old record, whose last backup retention may have removed since.
  if (own.some((one) => one.name === last.name || newestFirst(Date.now())(one, last) < 0)) return
  // A description that cannot be read has a warning of its own.
  if ((await place.list(last.name)).has(`${last.name}.json`)) return
  const others = own.length === 0 ? ', and no earlier backup of this cluster is left' : ''
  warn(
    observer,
    `${visible(last.name)}, the last backup that Vault has recorded, is gone from ${place.address}${others}`,
    place.address.startsWith('s3://')
      ? 'a versioned bucket may still have the files: find their delete markers with `aws s3api list-object-versions`, and delete the markers'
      : 'check that the right disk is mounted there, or put the files back from a copy',
    'backup-gone',
  )
}
