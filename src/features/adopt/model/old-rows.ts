/** Decides which rows of Airflow's database an adoption has replaced, and reports on them. Pure. */
import type { RawRow } from '../../../airflow/db/index.ts'
import type { DeclaredEntry } from '../../../hub/index.ts'
import { isSameData, type RowEdit, rowEdit, storeOf } from '../../../sources/clean-up/index.ts'
import { type FoundEntry, isSelected, type RowReader } from '../../../sources/read/index.ts'
import { type Item, type Rerun, rerunAdopt, someOf } from './step.ts'

export interface RowName {
  readonly kind: 'connection' | 'variable'
  readonly id: string
}

/** A row whose ID plenum.yaml declares, with the row's value and the entry's path in Vault. */
export interface OldRow extends RowName, Pick<FoundEntry, 'data'>, Pick<DeclaredEntry, 'path'> {}

export interface RowsOutcome {
  readonly removed: readonly RowName[]
  readonly kept: readonly (RowName & { readonly code: string; readonly reason: string })[]
}

export function oldRows(
  rows: readonly FoundEntry[],
  declared: readonly Pick<DeclaredEntry, 'kind' | 'id' | 'path'>[],
  except: readonly string[] = [],
): OldRow[] {
  const paths = new Map(declared.map(({ kind, id, path }) => [`${kind}:${id}`, path]))
  return rows.flatMap(({ kind, id, data }) => {
    const path = paths.get(`${kind}:${id}`)
    if (path === undefined || (kind !== 'connection' && kind !== 'variable')) return []
    return isSelected([id], kind, { only: [], except }) ? { kind, id, data, path } : []
  })
}

/** Deletes the rows that still have the value that was read earlier. */
export function planDeletion(old: readonly OldRow[], now: readonly RawRow[], reader: RowReader): RowEdit[] {
  const values = storeOf(old)
  return now.flatMap((row) => {
    const [value, reading] = [values.get(`${row.table}:${row.key}`), reader.read(row)]
    if (value === undefined || reading.kind !== 'found' || !isSameData(reading.found.data, value)) return []
    return rowEdit(row, row.key, reading.found.origin.where, undefined)
  })
}

export function editingRows(savesConnections: boolean): string {
  return savesConnections
    ? "Airflow's UI edits the entries even without these rows, except before Airflow 3.3"
    : "Editing them in Airflow's UI has no effect"
}

/** `outcome` is undefined if the user did not ask to delete the rows. */
export function* rowItems(
  rows: readonly RowName[],
  outcome: RowsOutcome | undefined,
  { command = rerunAdopt('--remove-rows'), savesConnections = false }: { command?: Rerun; savesConnections?: boolean },
): Generator<Item> {
  const ids = (some: readonly RowName[]): string => someOf(some.map(({ id }) => id))
  if (outcome === undefined && rows.length > 0)
    yield [
      'notes',
      'database',
      `Airflow's database still contains rows for ${ids(rows)}. ${editingRows(savesConnections)}. Airflow can fall back to the rows. To delete them, which recreates the running Airflow services, run`,
      command,
    ]
  const { removed = [], kept = [] } = outcome ?? {}
  if (removed.length > 0)
    yield ['notes', 'database', `Airflow gets ${ids(removed)} from Vault, so the rows in its database were deleted`]
  for (const reason of new Set(kept.map((one) => one.reason))) {
    const names = ids(kept.filter((one) => one.reason === reason))
    yield ['left', 'database', `The rows for ${names} were not deleted: ${reason}. Then run`, command]
  }
}
