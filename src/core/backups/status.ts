/**
 * Computes the backup status for `plenum monitor` and `plenum cluster status`. It reads the backup state from Vault,
 * then checks this machine for missing or damaged backup files.
 */
import type { VaultClient } from '../../vault/index.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { readKnownDestinations } from './known-destinations.ts'
import { BackupError } from './errors.ts'
import { folderDestination } from './folder.ts'
import { type BackupState, readBackupState } from './state.ts'
import { checkFiles, findStored } from './stored.ts'
import { hasUnfinishedRestore } from './unfinished-restore.ts'

export interface BackupStatus extends BackupState {
  /** The problem with the last backup's files, if any. `last` is set even if there is a problem. */
  readonly lastLost?: string | undefined
  /** The problem with the files of the last verified backup, if any. If there is a problem, `proven` is undefined. */
  readonly provenLost?: string | undefined
}

export async function readBackupStatus(client: VaultClient, hub: OpenHub): Promise<BackupStatus> {
  const state = await readBackupState(client, hub.hub)
  const [lastLost, provenLost] = [await lossOf(hub, state.last), await lossOf(hub, state.proven)]
  const restoreUnfinished = hasUnfinishedRestore(hub) || state.restoreUnfinished
  return {
    ...state,
    proven: provenLost === undefined ? state.proven : undefined,
    lastLost,
    provenLost,
    restoreUnfinished,
  }
}

/**
 * Returns a message if a backup's files are missing or have the wrong size. Checks only folders that this machine has
 * written backups to, because any other folder may be on a different machine.
 */
async function lossOf(hub: OpenHub, recorded: BackupState['last']): Promise<string | undefined> {
  if (recorded === undefined || recorded.place.startsWith('s3://')) return undefined
  const { name, place } = recorded
  if (!readKnownDestinations(hub).some(({ address }) => address === place)) return undefined
  const folder = folderDestination(place)
  try {
    const backup = await findStored(folder, name)
    const [checked] = backup === undefined ? [] : await checkFiles(folder, [backup], 'size')
    return checked?.file === 'ok' ? undefined : `${name} in ${place} is ${checked?.file ?? 'missing'}`
  } catch (error) {
    if (!(error instanceof BackupError)) throw error
    // `plenum monitor` may run as a user who cannot read the folder. A permission error therefore does not mean that
    // the backup is lost.
    if (error.cause instanceof Error && 'code' in error.cause && error.cause.code === 'EACCES') return undefined
    return error.message
  }
}
