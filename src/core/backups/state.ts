/**
 * The record of a hub's backups in its Vault: the last one, the newest that was proven, and a proof that failed since.
 * It holds no secret, and lets whoever watches the Vault see all this without access to the place of the backups.
 */
import { z } from 'zod'
import type { Hub } from '../../hub/index.ts'
import { readSecret, type VaultClient } from '../../vault/index.ts'
import { changeRecord, readRecord, statePath, type VaultRecord } from './vault-record.ts'

/** Times are Unix ms. */
interface Recorded {
  readonly name: string
  /** The folder or the s3:// address. */
  readonly place: string
  readonly takenAt: number
  readonly sequence?: number | undefined
}

export interface BackupState {
  readonly last?: Recorded | undefined
  readonly proven?: (Recorded & { readonly provenAt: number }) | undefined
  /** A backup newer than the proven one whose proof failed, with the code of the error. */
  readonly failed?: (Recorded & { readonly code: string }) | undefined
  /** A restore has left something open that was revoked, removed or retired after its backup. */
  readonly restoreUnfinished?: true | undefined
}

const RECORDED = z.object({ name: z.string(), place: z.string(), takenAt: z.number(), sequence: z.int().optional() })
const RECORD: VaultRecord<BackupState> = {
  pathOf: statePath,
  schema: z.object({
    last: RECORDED.optional(),
    proven: RECORDED.extend({ provenAt: z.number() }).optional(),
    failed: RECORDED.extend({ code: z.string() }).optional(),
    restoreUnfinished: z.literal(true).optional(),
  }),
  empty: {},
}

/** Empty before the first backup. */
export async function readBackupState(client: VaultClient, hub: Hub, signal?: AbortSignal): Promise<BackupState> {
  return (await readRecord(RECORD, { client, hub, signal })).content
}

/** When the record was last written, by the server's clock. 0 if there is none. */
export async function stateWrittenAt(client: VaultClient, hub: Hub, signal?: AbortSignal): Promise<number> {
  const found = await readSecret(client, hub.vault.mount, statePath(hub), { signal })
  return found.kind === 'found' ? found.createdAt : 0
}

export function changeBackupState(
  client: VaultClient,
  hub: Hub,
  change: (state: BackupState) => BackupState,
): Promise<void> {
  return changeRecord(RECORD, { client, hub }, change)
}
