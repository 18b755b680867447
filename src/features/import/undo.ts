/**
 * Undoes a clean-up by restoring what it removed from the sources. Also lists and deletes the undo records in Vault.
 */
import type { DatabaseIdentity } from '../../airflow/db/index.ts'
import {
  FinishError,
  forgetUndo,
  isOfDatabase,
  listUndo,
  requireSameDatabase,
  undoFinish,
  type UndoIndex,
  type UndoListed,
  type UndoOutcome,
} from '../../sources/clean-up/index.ts'
import { type VaultClient, VaultError } from '../../vault/index.ts'
import { type OperationOptions, warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import { portsOf, storeOf } from './clean-up-ports.ts'
import type { ImportSource, SourceOptions } from './options.ts'
import { databaseOfSource, openForWriting } from './sources.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface RecordOptions extends OperationOptions {
  readonly port?: number | undefined
}

/** Lists the undo records, newest first. */
export function listCleanUps(hub: OpenHub, { port, observer, signal }: RecordOptions): Promise<readonly UndoListed[]> {
  const work = (_: unknown, client: VaultClient): Promise<readonly UndoListed[]> =>
    listUndo(storeOf(hub, client), signal)
  return withVault({ hub, port, observer, readOnly: true, work })
}

export interface UndoOptions extends RecordOptions {
  readonly source: ImportSource
  readonly paths: readonly string[]
  /** The undo record's id, or `last`. */
  readonly id: string
  readonly options: SourceOptions
  readonly approve: (index: UndoIndex) => Promise<boolean>
}

/**
 * Restores what a clean-up removed. Returns undefined if the undo was not approved.
 * @throws {FinishError | CommandError | VaultError}
 */
export function undoCleanUp(hub: OpenHub, asked: UndoOptions): Promise<UndoOutcome | undefined> {
  const { options, observer } = asked
  const work = (_: unknown, client: VaultClient): Promise<UndoOutcome | undefined> => undo(hub, client, asked)
  return withVault({ hub, port: options.port, observer, signal: asked.signal, readOnly: options.dryRun, work })
}

async function undo(hub: OpenHub, client: VaultClient, asked: UndoOptions): Promise<UndoOutcome | undefined> {
  const { id, source, paths, options, observer, signal, approve } = asked
  const listed = await listUndo(storeOf(hub, client), signal)
  const { index: newest } = chosen(listed, id)
  // A dry run opens the database only to check that the rows came from it. Skip this if the undo record does not
  // identify a database.
  const needsDatabase = newest.rows > 0 && (options.dryRun !== true || newest.database !== undefined)
  const database = needsDatabase
    ? await openForWriting(options, await databaseOfSource(source, paths, options, signal))
    : undefined
  try {
    const here = await database?.identity()
    const { index } = here === undefined ? { index: newest } : chosen(listed, id, here)
    const ports = { ...portsOf(hub, client, database, signal), isRestored: options.restored }
    await requireSameDatabase(index, ports)
    if (!(await approve(index))) return undefined
    const outcome = await undoFinish(index.id, ports)
    if (outcome.state === 'undone') await removeRecord(hub, client, index.id, { observer, signal })
    return outcome
  } finally {
    await database?.close()
  }
}

/**
 * Deletes the undo record once everything is restored, because the record is then just an extra copy of the secrets.
 */
export async function removeRecord(
  hub: OpenHub,
  client: VaultClient,
  id: string,
  { observer, signal }: RecordOptions,
): Promise<void> {
  try {
    await forgetUndo(storeOf(hub, client), id, signal)
  } catch (error) {
    if (!(error instanceof VaultError) || error.code !== 'vault-denied') throw error
    warn(
      observer,
      `the undo record ${id} remains in Vault because your token is not allowed to delete it`,
      `run ${plenum('apply')} to let the \`operator\` role delete undo records, then run ${plenum(`import undo forget ${id}`)}`,
    )
  }
}

/**
 * Permanently deletes an undo record, so that its clean-up can no longer be undone. Returns false if the deletion was
 * not approved.
 * @throws {FinishError | VaultError}
 */
export function forgetCleanUp(
  hub: OpenHub,
  id: string,
  { port, observer, signal, isDryRun, approve }: ForgetOptions,
): Promise<boolean> {
  const work = async (_: unknown, client: VaultClient): Promise<boolean> => {
    const listed = await listUndo(storeOf(hub, client), signal)
    const one = listed.find((each) => idOf(each) === id)
    if (one === undefined) throw unknown(listed, `undo record ${id} not found`)
    if (!(await approve(one))) return false
    await forgetUndo(storeOf(hub, client), id, signal)
    return true
  }
  return withVault({ hub, port, observer, signal, readOnly: isDryRun, work })
}

export interface ForgetOptions extends RecordOptions {
  readonly isDryRun: boolean
  readonly approve: (record: UndoListed) => Promise<boolean>
}

type Undoable = Extract<UndoListed, { kind: 'record' }>

/**
 * Finds the undo record with this id. `last` means the newest record for `database`, or else the newest record overall.
 */
function chosen(listed: readonly UndoListed[], id: string, database?: DatabaseIdentity): Undoable {
  const records = listed.filter((one) => one.kind === 'record')
  const open = records.filter(({ index }) => index.state !== 'undone')
  const own = database === undefined ? open : open.filter(({ index }) => isOfDatabase(index, database))
  const record = id === 'last' ? (own[0] ?? open[0]) : records.find(({ index }) => index.id === id)
  if (record !== undefined) return record
  throw unknown(listed, id === 'last' ? 'no clean-up to undo' : `undo record ${id} not found`)
}

function unknown(listed: readonly UndoListed[], message: string): FinishError {
  return new FinishError('finish-undo-unknown', message, {
    hint: listed.length === 0 ? undefined : `available undo records: ${listed.map(idOf).join(', ')}`,
  })
}

function idOf(one: UndoListed): string {
  return one.kind === 'record' ? one.index.id : one.id
}
