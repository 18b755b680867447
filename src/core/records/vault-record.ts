/** Reads and updates Plenum's own records in a hub's Vault, with check-and-set. */
import { CommandError } from '../../base/findings/failure.ts'
import { parseRecord } from '../../base/json/record.ts'
import { sensitive } from '../../base/sensitive/index.ts'
import type { Hub } from '../../hub/index.ts'
import { type JsonRecord, readSecret, VaultError, type VaultRequester, writeSecret } from '../../vault/index.ts'

export interface VaultRecord<T> {
  /** Returns the record's path under the hub's mount. */
  readonly pathOf: (hub: Pick<Hub, 'name'>) => string
  /** The record's schema, excluding the `version` field, which is always 1. */
  readonly schema: { safeParse(stored: JsonRecord): { readonly data?: T | undefined } }
  readonly empty: T
  /** Stores the content as one string, `json`, because OpenBao limits the number of strings in a request. */
  readonly isLarge?: true
  /** Throws, or returns what a damaged or newer record counts as. Default: fails with `record-damaged`. */
  readonly ifDamaged?: (path: string) => T
}

export interface RecordTarget {
  readonly client: VaultRequester
  readonly hub: Pick<Hub, 'name'> & { readonly vault: Pick<Hub['vault'], 'mount'> }
  readonly signal?: AbortSignal | undefined
}

export interface StoredRecord<T> {
  readonly content: T
  /** The version that was read, for check-and-set. */
  readonly cas: number
}

/** Each lost race means that another command has finished, and many may run at once. */
const ATTEMPTS = 100

function refuseDamaged(path: string): never {
  throw new CommandError('record-damaged', `${path} is damaged or was written by a newer version of Plenum`)
}

export async function readRecord<T>(
  { pathOf, schema, empty, isLarge, ifDamaged = refuseDamaged }: VaultRecord<T>,
  { client, hub, signal }: RecordTarget,
): Promise<StoredRecord<T>> {
  const found = await readSecret(client, hub.vault.mount, pathOf(hub), { signal })
  if (found.kind !== 'found') return { content: empty, cas: found.kind === 'absent' ? 0 : found.version }
  const stored = found.data.reveal()
  const content = isLarge
    ? (parseRecord(typeof stored['json'] === 'string' ? stored['json'] : '') as JsonRecord | undefined)
    : stored
  const data = stored['version'] === 1 && content !== undefined ? schema.safeParse(content).data : undefined
  return { content: data ?? ifDamaged(`${hub.vault.mount}/${pathOf(hub)}`), cas: found.version }
}

/** Returns the new version. @throws {VaultError} `vault-cas-mismatch` if the record has changed */
export async function writeRecord<T>(
  { pathOf, isLarge }: VaultRecord<T>,
  { client, hub, signal }: RecordTarget,
  { content, cas }: StoredRecord<T>,
): Promise<number> {
  const fields = isLarge ? { json: JSON.stringify(content) } : content
  const data = sensitive(JSON.parse(JSON.stringify({ version: 1, ...fields })))
  return (await writeSecret(client, hub.vault.mount, pathOf(hub), data, cas, signal)).version
}

export function isLostRace(error: unknown): boolean {
  return error instanceof VaultError && error.code === 'vault-cas-mismatch'
}

/** Whether a record is out of reach because the hub's KV v2 mount does not exist yet. */
export function isWithoutMount(error: unknown): boolean {
  return error instanceof VaultError && error.code === 'vault-not-found'
}

/** Retries if another command wrote the record first. Writes nothing if `change` returns undefined. */
export async function changeRecord<T>(
  record: VaultRecord<T>,
  at: RecordTarget,
  change: (content: T) => T | undefined,
): Promise<void> {
  for (let attempt = 1; ; attempt += 1) {
    const read = await readRecord(record, at)
    const content = change(read.content)
    if (content === undefined) return
    try {
      await writeRecord(record, at, { content, cas: read.cas })
      return
    } catch (error) {
      if (attempt === ATTEMPTS || !isLostRace(error)) throw error
    }
  }
}
