/**
 * Stores clean-up undo records in Vault.
 *
 *   plenum/<hub>/undo/<id>/0001, 0002, …   {"part": "<base64>"}: the record as JSON, split into parts of at most 400 kB
 *   plenum/<hub>/undo/<id>/index           {"format": 1, "state", "steps", "parts", "bytes", …}: the clean-up's
 *                                          progress, what it covers, and which database the rows came from
 *
 * The index is written last, so a record that has an index is complete. The state goes `prepared` -> `done` ->
 * `undone`. Every update uses check-and-set, so if two runs work on the same record, the second one fails.
 *
 * A record contains secrets that were previously stored in plaintext. It stays in Vault until `forgetUndo` deletes all
 * versions of the record. The parts are deleted first, so that the index still describes the record if the deletion is
 * interrupted.
 */
import { mapBounded } from '../../base/concurrency/index.ts'
import { ownFolder } from '../../hub/index.ts'
import { canonicalJson, type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import {
  type JsonRecord,
  listSecrets,
  readSecret,
  removeSecret,
  type VaultClient,
  VaultError,
  writeSecret,
} from '../../vault/index.ts'
import type { DatabaseIdentity } from '../../airflow/db/index.ts'
import { FinishError } from './errors.ts'
import { decodeRecord, encodeRecord, type UndoRecord } from './undo-record.ts'
import { isJsonObject, parseJsonText } from '../../airflow/index.ts'
import { isCount, isStrings } from '../../base/json/record.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface UndoStore {
  readonly client: VaultClient
  readonly mount: string
  /** The hub's name. */
  readonly hub: string
}

export type UndoState = 'prepared' | 'done' | 'undone'

export interface UndoIndex {
  readonly state: UndoState
  readonly id: string
  /** Unix ms. */
  readonly createdAt: number
  readonly source: string
  readonly rows: number
  /** The database that the rows came from. Undefined in records written by earlier releases. */
  readonly database: DatabaseIdentity | undefined
  /** The display names of the edited files. */
  readonly files: readonly string[]
  readonly parts: number
  readonly bytes: number
  /** The completed steps of the clean-up: `rows` for the database, and the path of each finished file. */
  readonly steps: readonly string[]
}

export interface StoredUndo {
  readonly index: UndoIndex
  /** The version of the index in Vault. */
  readonly version: number
  readonly record: UndoRecord
}

/**
 * An item in the list of undo records. `incomplete` means that the clean-up stopped while writing its undo record,
 * before it changed any rows or files.
 */
export type UndoListed =
  { readonly kind: 'record'; readonly index: UndoIndex } | { readonly kind: 'incomplete'; readonly id: string }

/**
 * An undo record is split into parts of this many bytes, so that each stays under 400 kB after base64 encoding and
 * Vault's overhead.
 */
const PART_BYTES = 288_000
const MAX_CONCURRENCY = 4
const INDEX = 'index'

/**
 * Returns a new id for an undo record. Ids sort by time, and a random suffix distinguishes ids from the same second.
 * `random` must be at least 4 bytes long.
 */
export function newUndoId(now: number, random: Buffer): string {
  const time = new Date(now).toISOString().replaceAll(/[-:]|\.\d+/g, '')
  return `${time.toLowerCase()}-${random.subarray(0, 4).toString('hex')}`
}

/**
 * Writes an undo record to Vault. Writing the same record twice is not an error.
 * @throws {FinishError} 'finish-undo-taken'.
 */
export async function writeUndo(
  store: UndoStore,
  record: UndoRecord,
  database: DatabaseIdentity | undefined,
): Promise<void> {
  const bytes = Buffer.from(JSON.stringify(encodeRecord(record)), 'utf8')
  const parts = Array.from({ length: Math.ceil(bytes.length / PART_BYTES) }, (_, at) =>
    bytes.subarray(at * PART_BYTES, (at + 1) * PART_BYTES).toString('base64'),
  )
  await mapBounded(parts, MAX_CONCURRENCY, async (part, at) =>
    put(store, partPath(store, record.id, at), sensitive({ part }), 0),
  )
  const index: UndoIndex = {
    state: 'prepared',
    id: record.id,
    createdAt: record.createdAt,
    source: record.source,
    rows: record.rows.length,
    database,
    files: record.files.map(({ shown }) => shown),
    parts: parts.length,
    bytes: bytes.length,
    steps: [],
  }
  const path = indexPath(store, record.id)
  const there = await readSecret(store.client, store.mount, path)
  if (there.kind !== 'found') await put(store, path, encodeIndex(index), 0)
  // An index already exists under this id, so check that it describes the same undo record. Comparing the size is
  // enough, because `put` has already compared the content. The progress fields may differ, as they change over time.
  else if (decodeIndex(there.data.reveal(), record.id).bytes !== bytes.length) throw taken(path)
}

/** @throws {FinishError} 'finish-undo-unknown', 'finish-undo-broken'. */
export async function readUndo(store: UndoStore, id: string, signal?: AbortSignal): Promise<StoredUndo> {
  const { client, mount } = store
  const read = isId(id) ? await readSecret(client, mount, indexPath(store, id), { signal }) : undefined
  if (read?.kind !== 'found') throw unknown(store, id)
  const index = decodeIndex(read.data.reveal(), id)
  const numbers = Array.from({ length: index.parts }, (_, at) => at)
  const parts = await mapBounded(numbers, MAX_CONCURRENCY, async (at) => {
    const part = await readSecret(client, mount, partPath(store, id, at), { signal })
    const text = part.kind === 'found' ? part.data.reveal()['part'] : undefined
    return typeof text === 'string' ? Buffer.from(text, 'base64') : broken(id)
  })
  const bytes = Buffer.concat(parts)
  if (bytes.length !== index.bytes) return broken(id)
  const { value } = parseJsonText(bytes.toString('utf8')) ?? broken(id)
  return { index, version: read.version, record: decodeRecord(value) }
}

/**
 * Saves a clean-up's progress in the `index` secret of its undo record, with check-and-set on `version`. Returns the
 * new version.
 * @throws {FinishError} 'finish-busy'.
 */
export async function advanceUndo(store: UndoStore, index: UndoIndex, version: number): Promise<number> {
  return put(store, indexPath(store, index.id), encodeIndex(index), version)
}

/** Lists the undo records, newest first. */
export async function listUndo(store: UndoStore, signal?: AbortSignal): Promise<readonly UndoListed[]> {
  const { client, mount } = store
  const keys = await listSecrets(client, mount, undoFolder(store), signal)
  const ids = [...new Set(keys.map((key) => key.replace(/\/$/, '')))].filter(isId).sort().reverse()
  const listed = await mapBounded(ids, MAX_CONCURRENCY, async (id): Promise<UndoListed> => {
    const read = await readSecret(client, mount, indexPath(store, id), { signal })
    return read.kind === 'found'
      ? { kind: 'record', index: decodeIndex(read.data.reveal(), id) }
      : { kind: 'incomplete', id }
  })
  // Ids only have one-second resolution, so sort by `createdAt` to order records from the same second.
  const records = listed.flatMap((one) => (one.kind === 'record' ? one : []))
  records.sort((a, b) => b.index.createdAt - a.index.createdAt)
  return listed.map((one) => (one.kind === 'record' ? (records.shift() ?? one) : one))
}

/**
 * Permanently deletes an undo record, even an incomplete one. A missing record is not an error, since another user may
 * have deleted it.
 */
export async function forgetUndo(store: UndoStore, id: string, signal?: AbortSignal): Promise<void> {
  const { client, mount } = store
  if (!isId(id)) throw unknown(store, id)
  const keys = await listSecrets(client, mount, `${undoFolder(store)}/${id}`, signal)
  const remove = async (key: string): Promise<void> => removeSecret(client, mount, `${undoFolder(store)}/${id}/${key}`)
  await mapBounded(
    keys.filter((key) => key !== INDEX),
    MAX_CONCURRENCY,
    remove,
  )
  if (keys.includes(INDEX)) await remove(INDEX)
}

function unknown(store: UndoStore, id: string): FinishError {
  return new FinishError('finish-undo-unknown', `undo record ${id} not found in the hub ${store.hub}`, {
    hint: `run ${plenum('import undo list')} to list the undo records`,
  })
}

function undoFolder({ hub }: UndoStore): string {
  return `${ownFolder({ name: hub })}/undo`
}

function indexPath(store: UndoStore, id: string): string {
  return `${undoFolder(store)}/${id}/${INDEX}`
}

function partPath(store: UndoStore, id: string, at: number): string {
  return `${undoFolder(store)}/${id}/${String(at + 1).padStart(4, '0')}`
}

function isId(id: string): boolean {
  return /^[A-Za-z0-9][A-Za-z0-9_-]{0,99}$/.test(id)
}

/**
 * Writes `data` with check-and-set version `cas` and returns the new version. If Vault already has the same data, the
 * write counts as successful: an earlier attempt may have succeeded even though its response was lost.
 */
async function put(
  { client, mount }: UndoStore,
  path: string,
  data: Sensitive<JsonRecord>,
  cas: number,
): Promise<number> {
  try {
    const { version } = await writeSecret(client, mount, path, data, cas)
    return version
  } catch (error) {
    if (!(error instanceof VaultError)) throw error
    if (error.code !== 'vault-cas-mismatch' && error.effect === 'none') throw error
    const read = await readSecret(client, mount, path)
    const isOurs = read.kind === 'found' && canonicalJson(read.data.reveal()) === canonicalJson(data.reveal())
    if (isOurs && read.version === cas + 1) return read.version
    if (error.code !== 'vault-cas-mismatch') throw error
    throw cas === 0
      ? taken(path, error)
      : new FinishError('finish-busy', `another process is using the undo record ${path}`, {
          hint: 'wait for the other process to finish, then try again',
          cause: error,
        })
  }
}

function taken(path: string, cause?: unknown): FinishError {
  return new FinishError('finish-undo-taken', `a different undo record already exists at ${path}`, {
    hint: 'run the command again',
    cause,
  })
}

function encodeIndex({ steps, files, database, ...index }: UndoIndex): Sensitive<JsonRecord> {
  const whose = database === undefined ? {} : { database: { ...database } }
  return sensitive({ format: 1, ...index, ...whose, steps: [...steps], files: [...files] })
}

function decodeIndex(data: JsonRecord, id: string): UndoIndex {
  const { format, state, createdAt, source, rows, files, parts, bytes, steps } = data
  const isWhole =
    format === 1 &&
    (state === 'prepared' || state === 'done' || state === 'undone') &&
    isCount(createdAt) &&
    typeof source === 'string' &&
    isCount(rows) &&
    isCount(parts) &&
    isCount(bytes) &&
    isStrings(files) &&
    isStrings(steps)
  if (!isWhole) return broken(id)
  return { state, id, createdAt, source, rows, database: decodeDatabase(data, id), files, parts, bytes, steps }
}

function decodeDatabase({ database }: JsonRecord, id: string): DatabaseIdentity | undefined {
  if (database === undefined) return undefined
  const { id: own, label } = isJsonObject(database) ? database : {}
  return typeof own === 'string' && typeof label === 'string' ? { id: own, label } : broken(id)
}

function broken(id: string): never {
  throw new FinishError('finish-undo-broken', `undo record ${id} is incomplete or corrupt`, {
    hint: 'the undo record is stored in several Vault secrets: check whether you can restore them from their older versions',
  })
}
