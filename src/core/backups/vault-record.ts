/** Reads and changes one of Plenum's records about backups in a hub's Vault. They hold no secret. */
import type { z } from 'zod'
import type { Hub } from '../../hub/index.ts'
import { sensitive } from '../../base/sensitive/index.ts'
import { readSecret, type VaultClient, VaultError, writeSecret } from '../../vault/index.ts'
import { BackupError } from './errors.ts'

export interface VaultRecord<T> {
  /** Below the hub's mount. */
  readonly pathOf: (hub: Hub) => string
  /** Without `version`, which is 1. */
  readonly schema: z.ZodType<T>
  readonly empty: T
}

export interface RecordTarget {
  readonly client: VaultClient
  readonly hub: Hub
  readonly signal?: AbortSignal | undefined
}

const ATTEMPTS = 5

/** @throws {BackupError} if it is damaged */
export async function readRecord<T>(
  { pathOf, schema, empty }: VaultRecord<T>,
  { client, hub, signal }: RecordTarget,
): Promise<{ content: T; cas: number }> {
  const found = await readSecret(client, hub.vault.mount, pathOf(hub), { signal })
  if (found.kind !== 'found') return { content: empty, cas: found.kind === 'absent' ? 0 : found.version }
  const stored = found.data.reveal()
  const { data } = schema.safeParse(stored)
  if (data === undefined || stored['version'] !== 1)
    throw new BackupError('backup-format', `${hub.vault.mount}/${pathOf(hub)} is not a record of version 1`)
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
