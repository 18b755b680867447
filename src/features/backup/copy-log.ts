/** `plenum backup --log-only`: brings the revocation log next to the backups up to date, between two backups. */
import { addToStoredLog, readLocalLog } from '../../core/backups/revocation-log.ts'
import { readVaultLog } from '../../core/backups/vault-log.ts'
import { warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { placeOf } from './find.ts'
import { asBackup } from './snapshot.ts'
import type { BackupOptions } from './take.ts'

/** Returns the destination's address. @throws {BackupError | CommandError | VaultError} */
export function copyLog(hub: OpenHub, options: BackupOptions): Promise<string> {
  const place = placeOf(hub, options)
  return asBackup(hub, options, async (session) => {
    const copies = { fromVault: await readVaultLog(session), others: readLocalLog(session) }
    const was = await addToStoredLog(place, { hub: hub.hub.name, environment: hub.environment }, copies)
    if (was === 'damaged')
      warn(
        options.observer,
        `the revocation log in ${place.address} was damaged and has been rebuilt`,
        undefined,
        'revocation-log-gap',
      )
    return place.address
  })
}
