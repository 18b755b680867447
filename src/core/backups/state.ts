/**
 * The record of a hub's backups in its Vault: the last one, the newest that was proven, and a proof that failed since.
 * It holds no secret, and lets whoever watches the Vault see all this without access to the place of the backups.
 */
import { z } from 'zod'
import { type Hub, ownFolder } from '../../hub/index.ts'
import { sensitive } from '../../base/sensitive/index.ts'
import { readSecret, type VaultClient, VaultError, writeSecret } from '../../vault/index.ts'
import { BackupError } from './errors.ts'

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
}

const RECORDED = z.object({ name: z.string(), place: z.string(), takenAt: z.number(), sequence: z.int().optional() })
const STORED = z.object({
  version: z.literal(1),
  last: RECORDED.optional(),
  proven: RECORDED.extend({ provenAt: z.number() }).optional(),
  failed: RECORDED.extend({ code: z.string() }).optional(),
})
const ATTEMPTS = 5

/** Below the hub's mount. */
export function statePath(hub: Hub): string {
  return `${ownFolder(hub)}/backup`
}

/** Empty before the first backup. */
export async function readBackupState(client: VaultClient, hub: Hub): Promise<BackupState> {
  return (await read(client, hub)).state
}

/** When the record was last written, by the server's clock. 0 if there is none. */
export async function stateWrittenAt(client: VaultClient, hub: Hub): Promise<number> {
  const found = await readSecret(client, hub.vault.mount, statePath(hub))
  return found.kind === 'found' ? found.createdAt : 0
}

export async function changeBackupState(
  client: VaultClient,
  hub: Hub,
  change: (state: BackupState) => BackupState,
): Promise<void> {
  for (let attempt = 1; ; attempt += 1) {
    const { state, cas } = await read(client, hub)
    const data = sensitive(JSON.parse(JSON.stringify({ version: 1, ...change(state) })))
    try {
      await writeSecret(client, hub.vault.mount, statePath(hub), data, cas)
      return
    } catch (error) {
      if (attempt === ATTEMPTS || !(error instanceof VaultError) || error.code !== 'vault-cas-mismatch') throw error
    }
  }
}

async function read(client: VaultClient, hub: Hub): Promise<{ state: BackupState; cas: number }> {
  const found = await readSecret(client, hub.vault.mount, statePath(hub))
  if (found.kind !== 'found') return { state: {}, cas: found.kind === 'absent' ? 0 : found.version }
  const { data } = STORED.safeParse(found.data.reveal())
  if (data === undefined)
    throw new BackupError(
      'backup-format',
      `${hub.vault.mount}/${statePath(hub)} is not a record of backups of version 1`,
    )
  return { state: { last: data.last, proven: data.proven, failed: data.failed }, cas: found.version }
}
