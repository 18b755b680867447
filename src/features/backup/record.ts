/** Keeps the record of backups in Vault. A Vault that takes no writes needs its backup most, so that is only a warning. */
import { VaultError } from '../../vault/index.ts'
import type { Session } from '../../core/entries/find.ts'
import { warn } from '../../core/runtime/observer.ts'
import { BackupError } from '../../core/backups/errors.ts'
import type { Destination } from './model/destination.ts'
import { type BackupState, changeBackupState, stateWrittenAt } from '../../core/backups/state.ts'
import type { Backup } from './model/stored.ts'

type Outcome = { readonly kind: 'taken' | 'proven' } | { readonly kind: 'failed'; readonly code: string }

/**
 * Writes the record again, unchanged, and returns the server's time of that write. A snapshot that has this write has
 * all earlier ones. Undefined if Vault refuses it, which `record` then reports.
 */
export async function mark({ client, hub }: Session): Promise<number | undefined> {
  try {
    await changeBackupState(client, hub, (state) => state)
    return await stateWrittenAt(client, hub)
  } catch (error) {
    if (error instanceof BackupError || (error instanceof VaultError && error.status !== undefined)) return undefined
    throw error
  }
}

export async function record(
  { client, hub, observer }: Session,
  place: Destination,
  { name, takenAt }: Backup,
  outcome: Outcome,
): Promise<void> {
  const one = { name, place: place.address, takenAt }
  const change = (state: BackupState): BackupState => {
    const { proven, failed } = state
    if (outcome.kind === 'taken') return { ...state, last: one }
    if (takenAt < (proven?.takenAt ?? 0)) return state
    if (outcome.kind === 'failed') return { ...state, failed: { ...one, code: outcome.code } }
    return {
      ...state,
      proven: { ...one, provenAt: Date.now() },
      failed: takenAt < (failed?.takenAt ?? 0) ? failed : undefined,
    }
  }
  try {
    await changeBackupState(client, hub, change)
  } catch (error) {
    if (!(error instanceof VaultError || error instanceof BackupError)) throw error
    warn(
      observer,
      `Vault has no record of ${name} as ${outcome.kind}: ${error.message}`,
      undefined,
      'backup-unrecorded',
    )
  }
}
