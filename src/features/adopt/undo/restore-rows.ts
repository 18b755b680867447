/**
 * Brings back the rows that `plenum adopt` deleted, and writes those of entries that were created on Airflow's pages or
 * changed since. All get Vault's current values. The rows are matched by conn_id or key, so the database may have been
 * reset. Running it twice has the same effect as running it once.
 */
import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import type { DatabaseIdentity, RawRow, RowChange } from '../../../airflow/db/index.ts'
import { Fernet } from '../../../airflow/index.ts'
import { type OperationOptions, warn } from '../../../core/runtime/observer.ts'
import type { EnvironmentOptions, OpenHub } from '../../../core/runtime/open-hub.ts'
import { locationOf } from '../../../core/workloads/location.ts'
import { FinishError, readAllRows, type Store, storeOf, type UndoIndex } from '../../../sources/clean-up/index.ts'
import type { UndoRecord } from '../../../sources/clean-up/undo-record.ts'
import { createRowReader } from '../../../sources/read/index.ts'
import { readSecret, type VaultClient } from '../../../vault/index.ts'
import { databaseOfPod, databaseOfStack, type DatabaseSource, openForWriting, openInStack } from '../../import/index.ts'
import { isComposeServer, readProjectDatabase, stackOf } from '../survey/database.ts'
import { recordedScheduler } from '../survey/live-release.ts'
import { locateAirflow } from '../project/locate.ts'
import type { Versions } from './model/outdated.ts'
import { restoredRow, type RowCipher } from './model/restored-row.ts'
import { Project } from '../project/project.ts'
import type { Entry } from '../../../core/entries/entry.ts'

export type NewRow = Pick<Entry, 'kind' | 'id' | 'path' | 'stored'> & Pick<Versions, 'adopted'>

function emptyRow({ kind, id, stored }: NewRow): RawRow {
  const description = stored?.customMetadata['description'] ?? null
  return kind === 'variable'
    ? { table: 'variable', rowId: 0, key: id, columns: { key: id, description } }
    : { table: 'connection', rowId: 0, key: id, columns: { conn_id: id } }
}

/** Returns the rows to write, by `kind:id`. `records` are ordered newest first. */
export function missingRows(records: readonly UndoRecord[], newRows: readonly NewRow[]): Map<string, RawRow> {
  const deleted = records.toReversed().flatMap((record) => record.rows)
  const rows: RawRow[] = [
    ...newRows.map(emptyRow),
    ...deleted.map(({ id, change: { table, rowId, before = {} } }) => ({ table, rowId, key: id, columns: before })),
  ]
  return new Map(rows.map((row) => [`${row.table}:${row.key}`, row]))
}

interface RestoreOptions extends OperationOptions, EnvironmentOptions {
  readonly hub: OpenHub
  readonly client: VaultClient
  readonly dryRun?: boolean | undefined
  readonly kubeContext?: string | undefined
}

const WARNINGS = {
  taken: "Airflow's database has a newer row with that ID",
  lost: "Vault no longer has the entry, and Airflow's Fernet key cannot decrypt the old row",
}

/** @throws {ImportError | AirflowDatabaseError | VaultError} */
export async function restoreRows(
  records: readonly UndoRecord[],
  newRows: readonly NewRow[],
  options: RestoreOptions & { readonly restored: Project; readonly indexes: readonly UndoIndex[] },
): Promise<void> {
  const { client, observer, signal } = options
  const { entries, vault } = options.hub.hub
  const paths = new Map([...entries, ...newRows].map(({ kind, id, path }) => [`${kind}:${id}`, path]))
  const adopted = new Map(newRows.map((one) => [`${one.kind}:${one.id}`, one.adopted]))
  const source = await findDatabase(options)
  const cipher = cipherOf(source, records)
  const database = await (source.stack === undefined
    ? openForWriting(options, source)
    : openInStack(source.stack, { target: source.target, access: 'write', createsTables: true }))
  try {
    requireSameFile(options.indexes, await database.identity())
    const now = new Map((await readAllRows(database, signal)).map((row) => [`${row.table}:${row.key}`, row]))
    const changes: RowChange[] = []
    for (const [subject, deleted] of missingRows(records, newRows)) {
      const path = paths.get(subject)
      const secret = path === undefined ? undefined : await readSecret(client, vault.mount, path, { signal })
      const current = secret?.kind === 'found' ? secret.data : undefined
      const change = restoredRow(
        { deleted, existing: now.get(subject), current, adopted: adopted.get(subject) },
        cipher,
      )
      if (typeof change !== 'string') changes.push(change)
      else warn(observer, `${deleted.table} ${deleted.key} was not restored: ${WARNINGS[change]}`)
    }
    await database.changeRows(changes)
  } finally {
    await database.close()
  }
}

/** `restored` has the files from before the adoption, which may name the database and its key. */
async function findDatabase(options: RestoreOptions & { readonly restored: Project }): Promise<DatabaseSource> {
  const { hub, restored, consent, signal } = options
  if (locationOf(hub)?.kubernetes !== undefined)
    return databaseOfPod(hub.hub.folder, await recordedScheduler(hub, options), options)
  if (restored.hasContainers) return databaseOfStack(await stackOf(projectOf(options), signal), options)
  const mayRun = async (setting: string): Promise<boolean> =>
    (await consent?.obtain({
      folder: restored.folder,
      kind: 'command',
      target: `the command of ${setting}`,
      sends: [],
    })) ?? true
  const database = await readProjectDatabase(restored, { ...options, mayRun }, { skips: false, isInstalled: true })
  if (database.state === 'read') return database.source
  throw notRestored(database.state === 'unread' ? database.why : 'it was not found')
}

/** Another shell may have another AIRFLOW_HOME. A file that is gone may have moved with the project. */
function requireSameFile(indexes: readonly UndoIndex[], { id }: DatabaseIdentity): void {
  const other = indexes
    .flatMap(({ database }) => (database?.id === id ? [] : (/^sqlite (.*)/.exec(database?.id ?? '')?.[1] ?? [])))
    .find(existsSync)
  if (other !== undefined) throw notRestored(`they were deleted from ${other}, which this shell does not use`)
}

function notRestored(why: string): FinishError {
  return new FinishError('finish-no-database', `cannot restore the rows of Airflow's database: ${why}`, {
    hint: 'set AIRFLOW_HOME as you do for Airflow. If you deleted the database, run `airflow db migrate`',
  })
}

export interface KeptRows {
  /** The rows that Airflow can read after the undo, or undefined if they are unknown. */
  readonly rows: Store | undefined
  /** Whether `restoreRows` can reach the database. */
  readonly takesRows: boolean
}

export async function readKeptRows(records: readonly UndoRecord[], options: RestoreOptions): Promise<KeptRows> {
  const [access, project] = [{ ...options, mayRun: () => Promise.resolve(false) }, projectOf(options)]
  const database = await readProjectDatabase(project, access, { skips: false, isInstalled: true })
  const isUnread = database.state === 'unread'
  if (isUnread) warn(options.observer, `Airflow's database was not compared with Vault: ${database.why}`)
  const isKnown = database.state === 'read' && !hasGeneratedKey(database.source, records)
  // A dry run starts no container, so it expects the usual database.
  const isExpected = locationOf(options.hub)?.kubernetes !== undefined || (isUnread && options.dryRun === true)
  return {
    rows: isKnown ? storeOf(database.reading.found) : undefined,
    takesRows: isExpected || isComposeServer(database, project),
  }
}

function projectOf(options: RestoreOptions): Project {
  const { hub, target } = options.hub
  const named = target.airflowLocation?.compose?.files ?? []
  const [found] = locateAirflow(hub.folder, options)
  const [deployment] = named.every((file) => found.files.includes(file))
    ? [found]
    : locateAirflow(hub.folder, { ...options, file: named.map((file) => resolve(hub.folder, file)) })
  return new Project(hub.folder, deployment, options)
}

/** The undo removes a Fernet key that adopt generated, so the rows must not be encrypted with that key. */
function hasGeneratedKey({ fernetKeys }: DatabaseSource, records: readonly UndoRecord[]): boolean {
  const key = fernetKeys?.reveal().trim() ?? ''
  const hunks = records.flatMap(({ files }) => files.flatMap((file) => file.hunks))
  return (
    key !== '' && hunks.some(({ after }) => after.includes(key)) && !hunks.some(({ before }) => before.includes(key))
  )
}

function cipherOf(source: DatabaseSource, records: readonly UndoRecord[]): RowCipher {
  const { fernetKeys } = source
  const reader = createRowReader(fernetKeys)
  if (fernetKeys === undefined || fernetKeys.reveal().trim() === '' || hasGeneratedKey(source, records))
    return { reader, encrypt: undefined }
  const fernet = new Fernet(fernetKeys)
  return { reader, encrypt: (text) => fernet.encrypt(text, { now: Date.now(), iv: randomBytes(16) }) }
}
