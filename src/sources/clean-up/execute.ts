/**
 * Carries out the plan of a clean-up: writes the undo record, changes the database in one transaction, then changes the
 * files one by one.
 *
 * Nothing is changed before the undo record has been read back from Vault. From then on each row and file is compared
 * with the record: one that is as it was before is changed, one that is already as planned counts as done, and any
 * other is left alone and reported. So `continueFinish` can continue a run that was interrupted anywhere, and running
 * twice has the same effect as running once.
 */
import type { DatabaseIdentity } from '../../airflow/db/index.ts'
import { FinishError } from './errors.ts'
import { type FileAccess, isSystemError } from './file-access.ts'
import type { FinishPlan } from './finish-plan.ts'
import { cleaned } from './restore.ts'
import { readAllRows, RowIndex, type RowStore } from './rows.ts'
import { type RecordedFile, recordOf, type RecordOptions, type UndoRecord } from './undo-record.ts'
import { advanceUndo, readUndo, type UndoIndex, type UndoState, type UndoStore, writeUndo } from './undo-store.ts'

export interface FinishPorts {
  readonly store: UndoStore
  readonly files: FileAccess
  /** The database, opened with the right to change rows. Undefined when the plan has no rows. */
  readonly database: RowStore | undefined
  /**
   * Whether the database was moved, or restored elsewhere, since its rows were recorded, so that its server now has
   * another identity.
   */
  readonly isRestored?: boolean | undefined
  readonly signal?: AbortSignal | undefined
}

/** Something that was not done, and why. */
export interface Unsettled {
  /** `connection x`, `.env`, `.env: DB_PASSWORD`. */
  readonly where: string
  readonly text: string
}

export interface FinishOutcome {
  readonly id: string
  /** `prepared`: something could not be done now; run `continueFinish` again. */
  readonly state: UndoState
  /** What this run changed: the number of rows, and the files as they are shown to people. */
  readonly rows: number
  readonly files: readonly string[]
  readonly left: readonly Unsettled[]
}

/**
 * Carries a plan out. A plan without rows and files gets no undo record.
 * @throws {FinishError}, and what the database and Vault throw. Nothing is lost then: `continueFinish` continues.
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

/** Continues a clean-up whose record is `prepared`. Does nothing when it is `done` or `undone`. */
export async function continueFinish(id: string, ports: FinishPorts): Promise<FinishOutcome> {
  const { record, ...stored } = await readUndo(ports.store, id, ports.signal)
  let { index, version } = stored
  if (index.state !== 'prepared') return { id, state: index.state, rows: 0, files: [], left: [] }
  await requireSameDatabase(index, ports)
  const advance = async (change: Partial<UndoIndex>): Promise<void> => {
    index = { ...index, ...change }
    version = await advanceUndo(ports.store, index, version)
  }
  const left: Unsettled[] = []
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

async function changeRows(record: UndoRecord, { database, signal }: FinishPorts, left: Unsettled[]): Promise<number> {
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
 * @throws {FinishError} 'finish-other-database' when the recorded rows came from another database than the one given.
 */
export async function requireSameDatabase(
  index: UndoIndex,
  { database, isRestored = false }: Pick<FinishPorts, 'database' | 'isRestored'>,
): Promise<void> {
  const here = index.rows === 0 || isRestored ? undefined : await database?.identity()
  if (here === undefined || isOfDatabase(index, here)) return
  const whose = index.database?.label === here.label ? `another database behind ${here.label}` : index.database?.label
  throw new FinishError(
    'finish-other-database',
    `the rows of the record ${index.id} came from ${whose}, not from ${here.label}`,
    {
      hint: `name that database, or another record: --undo --list shows the database of each. If it is the same one, moved or restored since: --undo ${index.id} --restored`,
    },
  )
}

/**
 * Whether the rows of a record came from this database. Also true for a record that names no database: each row is
 * compared before it is changed in any case.
 */
export function isOfDatabase({ rows, database }: UndoIndex, { id }: DatabaseIdentity): boolean {
  return rows === 0 || database === undefined || database.id === id
}

export function noDatabase({ id, source }: UndoRecord): FinishError {
  return new FinishError('finish-no-database', `the record ${id} (${source}) has rows of a database`, {
    hint: 'name that database, as a role that may write',
  })
}

type Cleaned =
  | { readonly kind: 'changed' | 'done' }
  /** `held-up`: the system refused to read or write the file; another attempt may succeed. */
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
    if (isSystemError(error)) return { kind: 'held-up', text: `the system refuses it: ${error.code}` }
    if (error instanceof FinishError && error.code === 'finish-file-changed') return { kind: 'left', text: CHANGED }
    throw error
  }
}

const CHANGED = 'it was edited since it was looked at: run the clean-up again'
