/**
 * Undoes a clean-up: puts back what it removed from the sources. Also lists the undo records in Vault, and deletes
 * them.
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
import { portsOf, storeOf } from './clean-up-places.ts'
import type { ImportOptions, ImportSource } from './options.ts'
import { databaseOfSource, openForWriting } from './sources.ts'

export interface RecordOptions extends OperationOptions {
  readonly port?: number | undefined
}

/** The newest first. */
export function listCleanUps(hub: OpenHub, { port, observer, signal }: RecordOptions): Promise<readonly UndoListed[]> {
  const work = (_: unknown, client: VaultClient): Promise<readonly UndoListed[]> =>
    listUndo(storeOf(hub, client), signal)
  return withVault({ hub, port, observer, isLook: true, work })
}

export interface UndoOptions extends RecordOptions {
  readonly source: ImportSource
  readonly paths: readonly string[]
  /** `undo` in the options names the record: an id, or `last`. */
  readonly options: ImportOptions
  readonly approve: (index: UndoIndex) => Promise<boolean>
}

/** Undefined when it was not approved. @throws {FinishError | CommandError | VaultError} */
export function undoCleanUp(hub: OpenHub, asked: UndoOptions): Promise<UndoOutcome | undefined> {
  const { options, observer } = asked
  const work = (_: unknown, client: VaultClient): Promise<UndoOutcome | undefined> => undo(hub, client, asked)
  return withVault({ hub, port: options.port, observer, signal: asked.signal, isLook: options.dryRun, work })
}

async function undo(hub: OpenHub, client: VaultClient, asked: UndoOptions): Promise<UndoOutcome | undefined> {
  const { source, paths, options, observer, signal, approve } = asked
  const listed = await listUndo(storeOf(hub, client), signal)
  const wanted = options.undo ?? 'last'
  const { index: newest } = chosen(listed, wanted)
  // A dry run does not need the database if the record does not say which one it was.
  const needsDatabase = newest.rows > 0 && (options.dryRun !== true || newest.database !== undefined)
  const database = needsDatabase
    ? await openForWriting(options, await databaseOfSource(source, paths, options))
    : undefined
  try {
    const here = await database?.identity()
    const { index } = here === undefined ? { index: newest } : chosen(listed, wanted, here)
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

/** Removes the record after everything was put back, because it is only one more copy of the secrets then. */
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
      `the record ${id} stays in Vault: this token may not remove it`,
      `\`plenum apply\` gives the operator that right; then --undo --forget ${id}`,
    )
  }
}

/**
 * Deletes an undo record for good: nobody can put back what it held. False if that was not approved. @throws
 * {FinishError | VaultError}
 */
export function forgetCleanUp(
  hub: OpenHub,
  id: string,
  { port, observer, signal, isDryRun, approve }: ForgetOptions,
): Promise<boolean> {
  const work = async (_: unknown, client: VaultClient): Promise<boolean> => {
    const listed = await listUndo(storeOf(hub, client), signal)
    const one = listed.find((each) => idOf(each) === id)
    if (one === undefined) throw unknown(listed, `there is no record ${id}`)
    if (!(await approve(one))) return false
    await forgetUndo(storeOf(hub, client), id, signal)
    return true
  }
  return withVault({ hub, port, observer, signal, isLook: isDryRun, work })
}

export interface ForgetOptions extends RecordOptions {
  readonly isDryRun: boolean
  readonly approve: (record: UndoListed) => Promise<boolean>
}

type Undoable = Extract<UndoListed, { kind: 'record' }>

/**
 * Finds the record with this id. `last` means the newest one that belongs to the database, or else the newest of all.
 */
function chosen(listed: readonly UndoListed[], id: string, database?: DatabaseIdentity): Undoable {
  const records = listed.filter((one) => one.kind === 'record')
  const open = records.filter(({ index }) => index.state !== 'undone')
  const own = database === undefined ? open : open.filter(({ index }) => isOfDatabase(index, database))
  const record = id === 'last' ? (own[0] ?? open[0]) : records.find(({ index }) => index.id === id)
  if (record !== undefined) return record
  throw unknown(listed, id === 'last' ? 'nothing was cleaned up' : `there is no record ${id}`)
}

function unknown(listed: readonly UndoListed[], message: string): FinishError {
  return new FinishError('finish-undo-unknown', message, {
    hint: listed.length === 0 ? undefined : `there are: ${listed.map(idOf).join(', ')}`,
  })
}

function idOf(one: UndoListed): string {
  return one.kind === 'record' ? one.index.id : one.id
}
