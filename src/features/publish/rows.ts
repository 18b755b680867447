/** Makes the row of one entry in the index. */
import { unlessDenied } from '../../core/apply/index.ts'
import { lossOf } from '../../core/entries/content.ts'
import { type Entry, isInSync } from '../../core/entries/entry.ts'
import type { Session } from '../../core/entries/find.ts'
import { traceOfNewest } from '../../core/entries/writers.ts'
import { readSummaryRecord, summarize } from '../../hub/connection-summary.ts'
import type { IndexedRotation, IndexedVersion } from '../../hub/entry-index.ts'
import { readSecret } from '../../vault/index.ts'
import { stateOf } from '../../vault/kv2-history.ts'
import { Journal, rotationOf } from '../rotate/index.ts'

/** Reads the value only if neither its writer nor an earlier index has described it. @throws {VaultError} */
export async function newestOf(
  { hub, client, mount, signal }: Session,
  entry: Entry,
  before: IndexedVersion | undefined,
): Promise<IndexedVersion | undefined> {
  const { kind, path, stored, declared } = entry
  const newest = stored?.versions.at(-1)
  if (stored === undefined || newest === undefined) return undefined
  const { version, createdAt: at } = newest
  const { actor: by, record } = traceOfNewest(stored)
  const state = stateOf(newest)
  const known = before?.version === version && before.at === at ? before : undefined
  const isMarked = isInSync(stored)
  const row: IndexedVersion = {
    version,
    at,
    state: state === 'kept' ? 'there' : state,
    by,
    record,
    isMarked,
    connection: readSummaryRecord(stored.customMetadata, { version, at }) ?? known?.connection,
    // A plan refuses what Airflow cannot use.
    loss: kind === 'secret' || (isMarked && declared?.external === false) ? null : known?.loss,
  }
  const isDescribed = row.loss !== undefined && (kind !== 'connection' || row.connection !== undefined)
  if (state !== 'kept' || isDescribed || known?.loss !== undefined) return row
  const read = await unlessDenied(() => readSecret(client, mount, path, { version, signal }))
  if (read === 'hidden' || read.kind !== 'found') return row
  const connection = kind === 'connection' ? summarize(read.data) : undefined
  return { ...row, connection, loss: lossOf(hub, entry, { data: read.data, fields: new Map() }) ?? null }
}

/** A token that may not read the record keeps the state that another one has published. @throws {VaultError} */
export async function rotationIn(
  session: Session,
  entry: Entry,
  before: IndexedRotation | undefined,
  now: number,
): Promise<IndexedRotation | undefined> {
  const rule = entry.declared?.rotate
  if (rule === undefined) return undefined
  const { by, field, everyMs } = rule
  const record = await Journal.peek(session, entry)
  if (record === undefined)
    return { by, field, everyMs, state: before?.by === by && before.everyMs === everyMs ? before.state : undefined }
  const { rotatedAt, dueAt, stage, isStopped, login } = rotationOf(entry, rule, record)
  const timeOf = (iso: string | null): number | null => (iso === null ? null : Date.parse(iso))
  const state = { checkedAt: now, rotatedAt: timeOf(rotatedAt), dueAt: timeOf(dueAt), stage, isStopped, login }
  return { by, field, everyMs, state }
}
