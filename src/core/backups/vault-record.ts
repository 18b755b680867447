/** Reads and updates Plenum's backup records in a hub's Vault. The records contain no secrets. */
import { type Hub, ownFolder } from '../../hub/index.ts'
import { sensitive } from '../../base/sensitive/index.ts'
import { type JsonRecord, readSecret, VaultError, type VaultRequester, writeSecret } from '../../vault/index.ts'
import { BackupError } from './errors.ts'

export interface VaultRecord<T> {
  /** Returns the record's path under the hub's mount. */
  readonly pathOf: (hub: Pick<Hub, 'name'>) => string
  /** The record's schema, excluding the `version` field, which is always 1. */
  readonly schema: { safeParse(stored: JsonRecord): { readonly data?: T | undefined } }
  readonly empty: T
}

export interface RecordTarget {
  readonly client: VaultRequester
  readonly hub: Pick<Hub, 'name'> & { readonly vault: Pick<Hub['vault'], 'mount'> }
  readonly signal?: AbortSignal | undefined
}

const ATTEMPTS = 5

/** Returns the path of the backup state (see `state.ts`) under the hub's mount. The first backup creates it. */
export function statePath(hub: Pick<Hub, 'name'>): string {
  return `${ownFolder(hub)}/backup`
}

/** Returns the record and its version for check-and-set. @throws {BackupError} if the record is damaged */
export async function readRecord<T>(
  { pathOf, schema, empty }: VaultRecord<T>,
  { client, hub, signal }: RecordTarget,
): Promise<{ content: T; cas: number }> {
  const found = await readSecret(client, hub.vault.mount, pathOf(hub), { signal })
  if (found.kind !== 'found') return { content: empty, cas: found.kind === 'absent' ? 0 : found.version }
  const stored = found.data.reveal()
  const { data } = schema.safeParse(stored)
  if (data === undefined || stored['version'] !== 1)
    throw new BackupError(
      'backup-format',
      `${hub.vault.mount}/${pathOf(hub)} is not a valid backup record (expected format version 1)`,
    )
  return { content: data, cas: found.version }
}

export async function changeRecord<T>(
  record: VaultRecord<T>,
  at: RecordTarget,
  change: (content: T) => T,
): Promise<void> {
  const { client, hub, signal } = at
  for (let attempt = 1; ; attempt += 1) {
    const { content, cas } = await readRecord(record, at)
    const data = sensitive(JSON.parse(JSON.stringify({ version: 1, ...change(content) })))
    try {
      await writeSecret(client, hub.vault.mount, record.pathOf(hub), data, cas, signal)
      return
    } catch (error) {
      if (attempt === ATTEMPTS || !(error instanceof VaultError) || error.code !== 'vault-cas-mismatch') throw error
    }
  }
}
