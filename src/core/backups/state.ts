/**
 * The backup state, which is stored in Vault so that monitoring does not need access to the backup destination. It
 * records the last backup, the newest backup that passed a restore test, and any later failed test. It contains no
 * secrets.
 */
import * as z from 'zod'
import type { Hub } from '../../hub/index.ts'
import { readSecret, type VaultClient } from '../../vault/index.ts'
import { changeRecord, readRecord, type VaultRecord } from '../records/vault-record.ts'
import { refuseDamagedRecord } from './errors.ts'
import { statePath } from './policy.ts'

/** A reference to one backup. Times are in Unix ms. */
interface Recorded {
  readonly name: string
  /** The backup's destination: a folder or an s3:// address. */
  readonly place: string
  readonly takenAt: number
  readonly sequence?: number | undefined
}

export interface BackupState {
  readonly last?: Recorded | undefined
  readonly proven?: (Recorded & { readonly provenAt: number }) | undefined
  /**
   * A backup that failed its restore test, with the error code. Set only if this backup is newer than the last one that
   * passed (`proven`).
   */
  readonly failed?: (Recorded & { readonly code: string }) | undefined
  /**
   * Set while a restore is unfinished. Restoring a backup undoes all later revocations, removals and secret ID
   * retirements. The restore is finished once Plenum has reapplied them.
   */
  readonly restoreUnfinished?: true | undefined
  /** When Vault was last restored, by its own clock. */
  readonly restoredAt?: number | undefined
  /** Identifies the server's key shares at the last backup or rekey, for logins that cannot take a snapshot. */
  readonly fingerprint?: string | undefined
  /** Set from a rekey until the next backup. */
  readonly isRekeyed?: true | undefined
}

const RECORDED = z.object({ name: z.string(), place: z.string(), takenAt: z.number(), sequence: z.int().optional() })
const RECORD: VaultRecord<BackupState> = {
  pathOf: statePath,
  schema: z.object({
    last: RECORDED.optional(),
    proven: RECORDED.extend({ provenAt: z.number() }).optional(),
    failed: RECORDED.extend({ code: z.string() }).optional(),
    restoreUnfinished: z.literal(true).optional(),
    restoredAt: z.number().optional(),
    fingerprint: z.string().optional(),
    isRekeyed: z.literal(true).optional(),
  }),
  empty: {},
  ifDamaged: refuseDamagedRecord,
}

/** Returns the backup state, which is empty before the first backup. */
export async function readBackupState(client: VaultClient, hub: Hub, signal?: AbortSignal): Promise<BackupState> {
  return (await readRecord(RECORD, { client, hub, signal })).content
}

/** Returns when the state was last written, by the server's clock, or 0 if it does not exist. */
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
