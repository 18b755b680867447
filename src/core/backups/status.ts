/** What `monitor` and `cluster status` say about backups: Vault's record, less what this machine can see to be gone. */
import type { VaultClient } from '../../vault/index.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { readKnownDestinations } from './known-destinations.ts'
import { BackupError } from './errors.ts'
import { folderPlace } from './folder.ts'
import { type BackupState, readBackupState } from './state.ts'
import { checkFiles, findStored } from './stored.ts'
import { hasUnfinishedRestore } from './unfinished-restore.ts'

export interface BackupStatus extends BackupState {
  /** What is wrong with the files of the last backup, which still shows as `last`. */
  readonly lastLost?: string | undefined
  /** What is wrong with the files of the proven backup. `proven` is absent then. */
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

/** Checks presence and size, and only in a folder that this machine has backed up to: elsewhere the path means nothing. */
async function lossOf(hub: OpenHub, recorded: BackupState['last']): Promise<string | undefined> {
  if (recorded === undefined || recorded.place.startsWith('s3://')) return undefined
  const { name, place } = recorded
  if (!readKnownDestinations(hub).some(({ address }) => address === place)) return undefined
  const folder = folderPlace(place)
  try {
    const backup = await findStored(folder, name)
    const [checked] = backup === undefined ? [] : await checkFiles(folder, [backup], 'size')
    return checked?.file === 'ok' ? undefined : `${name} in ${place} is ${checked?.file ?? 'missing'}`
  } catch (error) {
    if (!(error instanceof BackupError)) throw error
    // The monitor's user need not be allowed into the folder.
    if (error.cause instanceof Error && 'code' in error.cause && error.cause.code === 'EACCES') return undefined
    return error.message
  }
}
