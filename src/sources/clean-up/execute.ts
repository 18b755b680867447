/**
 * Executes a clean-up plan. First saves an undo record in Vault, which contains everything that will be removed. Then
 * updates the database in one transaction, and edits the files one by one.
 *
 * Nothing is changed until the undo record has been read back from Vault. Each row and file is then compared with the
 * undo record. If the row or file is still as it was when the plan was made, it is changed. If it already has the
 * planned content, it counts as done. In any other state, it is skipped and reported. As a result, `continueFinish` can
 * resume a run that was interrupted at any point. Running a clean-up twice has the same effect as running once.
 */
import type { DatabaseIdentity } from '../../airflow/db/index.ts'
import { FinishError } from './errors.ts'
import { type FileAccess, isSystemError } from './file-access.ts'
import type { FinishPlan } from './finish-plan.ts'
import { cleaned } from './restore.ts'
import { readAllRows, RowIndex, type RowStore } from './rows.ts'
import { type RecordedFile, recordOf, type RecordOptions, type UndoRecord } from './undo-record.ts'
import { advanceUndo, readUndo, type UndoIndex, type UndoState, type UndoStore, writeUndo } from './undo-store.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface FinishPorts {
  readonly store: UndoStore
  readonly files: FileAccess
  /** The database, opened with write access. Undefined if the plan has no rows. */
  readonly database: RowStore | undefined
  /**
   * Set by `--restored`, which confirms that the database was moved or restored to another server after the clean-up.
   * Without this flag, Plenum would treat it as a different database and refuse to change it.
   */
  readonly isRestored?: boolean | undefined
  readonly signal?: AbortSignal | undefined
}

/** A change that was not made, with the reason in `text`. */
export interface SkippedChange {
  /** The affected row, file or variable, such as `connection x`, `.env` or `.env: DB_PASSWORD`. */
  readonly where: string
  readonly text: string
}

export interface FinishOutcome {
  readonly id: string
  /**
   * The state of the clean-up. `prepared` means that some changes could not be made yet. Call `continueFinish` to retry
   * them.
   */
  readonly state: UndoState
  /** The number of rows that this run changed. `files` lists the display names of the changed files. */
  readonly rows: number
  readonly files: readonly string[]
  readonly left: readonly SkippedChange[]
}

/**
 * Executes a clean-up plan. If the plan changes any rows or files, first saves an undo record in Vault.
 * @throws {FinishError}, or an error from the database or Vault. No data is lost in that case. Call `continueFinish` to
 * resume the clean-up.
 */
export async function executeFinish(
  plan: Pick<FinishPlan, 'rows' | 'files'>,
  options: RecordOptions & FinishPorts,
): Promise<FinishOutcome> {
  const { id } = options
  if (plan.rows.length === 0 && plan.files.length === 0) return { id, state: 'done', rows: 0, files: [], left: [] }
  const database = plan.rows.length === 0 ? undefined : await options.database?.identity()
  await writeUndo(options.store, recordOf(plan, options), database)
  return continueFinish(id, options)
}

/**
 * Saves and reads back the undo record for edits that the caller then writes itself, in this order. The record is never
 * resumed, and an undo restores the files in reverse order.
 */
export async function recordEdits(store: UndoStore, edits: FinishPlan['files'], options: RecordOptions): Promise<void> {
  await writeUndo(store, recordOf({ rows: [], files: edits.toReversed() }, options), undefined)
  const { index, version } = await readUndo(store, options.id)
  await advanceUndo(store, { ...index, state: 'done' }, version)
}

/**
 * Resumes an unfinished clean-up (state `prepared`) from its undo record. Does nothing if the state is `done` or
 * `undone`.
 */
export async function continueFinish(id: string, ports: FinishPorts): Promise<FinishOutcome> {
  const { record, ...stored } = await readUndo(ports.store, id, ports.signal)
  let { index, version } = stored
  if (index.state !== 'prepared') return { id, state: index.state, rows: 0, files: [], left: [] }
  await requireSameDatabase(index, ports)
  const advance = async (change: Partial<UndoIndex>): Promise<void> => {
    index = { ...index, ...change }
    version = await advanceUndo(ports.store, index, version)
  }
  const left: SkippedChange[] = []
  let rows = 0
  if (record.rows.length > 0 && !index.steps.includes(ROWS)) {
    rows = await changeRows(record, ports, left)
    await advance({ steps: [...index.steps, ROWS] })
  }
  const files: string[] = []
  let isHeldUp = false
  for (const file of record.files) {
    ports.signal?.throwIfAborted()
    if (index.steps.includes(file.path)) continue
    const result = cleanFile(file, record, ports.files)
    if (result.kind === 'changed') files.push(file.shown)
    if (result.kind === 'left' || result.kind === 'held-up') left.push({ where: file.shown, text: result.text })
    if (result.kind === 'held-up') isHeldUp = true
    else await advance({ steps: [...index.steps, file.path] })
  }
  if (!isHeldUp) await advance({ state: 'done' })
  return { id, state: index.state, rows, files, left }
}

const ROWS = 'rows'

async function changeRows(
  record: UndoRecord,
  { database, signal }: FinishPorts,
  left: SkippedChange[],
): Promise<number> {
  if (database === undefined) throw noDatabase(record)
  const index = new RowIndex(await readAllRows(database, signal))
  const changes = record.rows.flatMap(({ id, change }) => {
    const fate = index.fateOf(change, id)
    if (fate.kind === 'other') left.push({ where: `${change.table} ${id}`, text: fate.text })
    return fate.kind === 'change' ? [fate.change] : []
  })
  if (changes.length > 0) await database.changeRows(changes)
  return changes.length
}

/**
 * @throws {FinishError} 'finish-other-database' if the recorded rows came from a different database than the one
 * specified.
 */
export async function requireSameDatabase(
  index: UndoIndex,
  { database, isRestored = false }: Pick<FinishPorts, 'database' | 'isRestored'>,
): Promise<void> {
  const here = index.rows === 0 || isRestored ? undefined : await database?.identity()
  if (here === undefined || isOfDatabase(index, here)) return
  const whose = index.database?.label === here.label ? `a different database at ${here.label}` : index.database?.label
  throw new FinishError(
    'finish-other-database',
    `the rows in undo record ${index.id} came from ${whose}, not from ${here.label}`,
    {
      hint: `specify the database that the rows came from, or choose another undo record (${plenum('import undo list')} shows each record's database). If this is the same database after a move or restore, pass --restored`,
    },
  )
}

/**
 * Checks whether the rows in an undo record came from this database. An undo record that names no database is accepted
 * too. That is safe because each row is compared with the undo record before it is changed.
 */
export function isOfDatabase({ rows, database }: UndoIndex, { id }: DatabaseIdentity): boolean {
  return rows === 0 || database === undefined || database.id === id
}

export function noDatabase({ id, source }: UndoRecord): FinishError {
  return new FinishError(
    'finish-no-database',
    `undo record ${id} (${source}) contains database rows, but no database was specified`,
    {
      hint: "specify Airflow's database, and connect as a user with write access",
    },
  )
}

type Cleaned =
  | { readonly kind: 'changed' | 'done' }
  /**
   * The file was not changed. `left` means that it was skipped. `held-up` means that a read or write failed with a
   * system error, so a retry may succeed.
   */
  | { readonly kind: 'left' | 'held-up'; readonly text: string }

function cleanFile(file: RecordedFile, { digests }: UndoRecord, files: FileAccess): Cleaned {
  try {
    const bytes = files.read(file.path)
    const text = bytes.toString('latin1')
    if (digests.of(text) === file.after) return { kind: 'done' }
    const after = cleaned(text, file, digests)
    if (after === undefined) return { kind: 'left', text: CHANGED }
    files.replace(file.path, bytes, Buffer.from(after, 'latin1'))
    return { kind: 'changed' }
  } catch (error) {
    if (isSystemError(error)) return { kind: 'held-up', text: `cannot read or write the file: ${error.code}` }
    if (error instanceof FinishError && error.code === 'finish-file-changed') return { kind: 'left', text: CHANGED }
    throw error
  }
}

const CHANGED = 'the file changed after the clean-up was planned: run the clean-up again'
