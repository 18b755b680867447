/** Reads what became of an entry in Vault after the adoption. `since` is always the time of the adoption. */
import type { JsonObject } from '../../../airflow/index.ts'
import type { Sensitive } from '../../../base/sensitive/index.ts'
import { type Entry, isLive, versionOf } from '../../../core/entries/entry.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { type KvMount, revokedFields } from '../../../core/store/index.ts'
import { readChangeRecord } from '../../../hub/formats/change-records.ts'
import { AIRFLOW_SOURCE, followsRow, isRevokedVersion, SYNC_VERSION } from '../../../hub/formats/marks.ts'
import { RENAMED_FROM, SOURCE } from '../../../hub/index.ts'
import { isSameData, type Store } from '../../../sources/clean-up/index.ts'
import { readSecret, type VaultClient } from '../../../vault/index.ts'
import type { Versions } from './model/outdated.ts'
import type { Change, RowState } from './model/treatment.ts'

export interface VaultAccess {
  readonly hub: OpenHub
  readonly client: VaultClient
  readonly signal: AbortSignal
}

export async function readVersions(
  entry: Entry,
  since: number,
  { hub, client, signal }: VaultAccess,
): Promise<Versions> {
  const { path, stored } = entry
  const read = async (version?: number): Promise<Sensitive<JsonObject> | undefined> => {
    const secret = await readSecret(client, hub.hub.vault.mount, path, { ...(version && { version }), signal })
    return secret.kind === 'found' ? secret.data : undefined
  }
  const adopted = stored?.versions.findLast(({ createdAt }) => createdAt <= since) ?? stored?.versions[0]
  const current = isLive(stored) ? await read() : undefined
  return { current, adopted: adopted === stored?.versions.at(-1) ? current : await read(adopted?.version) }
}

/** No deny rule protects a file or a row. Without a current value, the project gets the adopted one back. */
export async function requireNoRevokedValue(kv: KvMount, entry: Entry, { current, adopted }: Versions): Promise<void> {
  const place = { path: entry.path, marks: entry.stored?.customMetadata ?? {} }
  const data = current ?? adopted
  const fields = data === undefined ? [] : await revokedFields(kv, place, data)
  const isRevoked =
    data === undefined ? isImported(entry) && isRevokedVersion(place.marks, versionOf(entry)) : fields.length > 0
  if (isRevoked && kv.revocations !== undefined) throw kv.revocations.refusal(entry.path, fields)
}

/** Whether the entry was copied from a row that was saved in Airflow. */
export function isFromRow({ stored }: Entry): boolean {
  return isLive(stored) && followsRow(stored?.customMetadata)
}

/** Whether the entry was created on Airflow's pages, or took the place of a row there. */
export function isFromPage({ kind, stored }: Entry): boolean {
  return kind !== 'secret' && isLive(stored) && stored?.customMetadata[SOURCE] === AIRFLOW_SOURCE
}

/** Whether the undo writes the row of a new or changed entry. A shared Vault's entries may be meant for other Airflows. */
export function needsRow(entry: Entry, { adopted }: Versions, rows: Store | undefined, isShared: boolean): boolean {
  const row = rows?.get(`${entry.kind}:${entry.id}`)
  if (row !== undefined) return adopted !== undefined && isSameData(row, adopted)
  return isFromPage(entry) || wasEditedOnPage(entry) || (rows !== undefined && !isShared)
}

/** The first such edit of an imported entry deletes its row. */
function wasEditedOnPage({ stored }: Entry): boolean {
  return (stored?.versions ?? []).some(
    ({ version, createdAt: at }) =>
      readChangeRecord(stored?.customMetadata ?? {}, { action: 'write', version, at })?.via === AIRFLOW_SOURCE,
  )
}

/** `rows` is undefined if the database was not read. The marks alone never prove that an entry equals its row. */
export function rowStateOf(entry: Entry, { current }: Versions, rows: Store | undefined): RowState | undefined {
  if (entry.kind === 'secret' || !isFromRow(entry)) return undefined
  if (rows === undefined)
    return entry.stored?.customMetadata[SYNC_VERSION] === String(versionOf(entry)) ? 'unread' : 'differs'
  const row = rows.get(`${entry.kind}:${entry.id}`)
  if (row === undefined) return undefined
  return current !== undefined && isSameData(row, current) ? 'equal' : 'differs'
}

export function isImported({ stored }: Entry): boolean {
  return stored?.customMetadata[SOURCE] === 'import'
}

export function changeOf(entry: Entry, since: number): Change | undefined {
  return isImported(entry) ? changeOfImported(entry, since) : changeOfUnmarked(entry, since)
}

function changeOfImported({ stored }: Entry, since: number): Change | undefined {
  const [oldest, newest] = [stored?.versions[0], stored?.versions.at(-1)]
  const marks = stored?.customMetadata ?? {}
  if (oldest === undefined || newest === undefined) return undefined
  if (!isLive(stored)) {
    const isNewId = RENAMED_FROM in marks && oldest.createdAt > since
    return !isNewId && (newest.deletedAt ?? Infinity) > since ? 'removed' : undefined
  }
  // Renaming an entry writes a new version without changing the value. So prefer the original write time, which is
  // saved in the version's change record.
  const { version, createdAt } = newest
  const written = readChangeRecord(marks, { action: 'write', version, at: createdAt })?.origin?.at ?? createdAt
  return version > 1 && written > since ? 'replaced' : undefined
}

/** An imported entry loses its mark when plenum.yaml declares its fields, as a rotation rule requires. */
function changeOfUnmarked({ stored }: Entry, since: number): Change | undefined {
  const { version = 0, createdAt = 0 } = stored?.versions.at(-1) ?? {}
  if (!isLive(stored) || createdAt <= since) return undefined
  return version > 1 ? 'replaced' : 'added'
}
