/** Decides which rows of Airflow's database an adoption has replaced, and reports on them. Pure. */
import type { RawRow } from '../../../airflow/db/index.ts'
import { groupBy } from '../../../base/collections/groups.ts'
import type { DeclaredEntry } from '../../../hub/index.ts'
import { isSameData, type RowEdit, rowEdit, storeOf } from '../../../sources/clean-up/index.ts'
import { type FoundEntry, isSelected, type RowReader } from '../../../sources/read/index.ts'
import { type Item, type Rerun, someOf } from './step.ts'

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

const idsOf = (rows: readonly RowName[]): string => someOf(rows.map(({ id }) => id))

/** Describes the rows that `why` has a reason to keep. */
export function keptRowTexts(rows: readonly OldRow[], why: (row: OldRow) => string | undefined): string[] {
  return [...groupBy(rows, (row) => why(row) ?? '')].flatMap(([reason, group]) =>
    reason === '' ? [] : `The rows for ${idsOf(group)} stay in Airflow's database, because ${reason}`,
  )
}

/** A row that stayed blocks the adoption only if the user has ordered its deletion. */
export function* outcomeItems({ removed, kept }: RowsOutcome, list: Item[0], retry: Rerun): Generator<Item> {
  if (removed.length > 0)
    yield ['notes', 'database', `Airflow gets ${idsOf(removed)} from Vault, so the rows in its database were deleted`]
  for (const [reason, group] of groupBy(kept, (one) => one.reason))
    yield [list, 'database', `The rows for ${idsOf(group)} were not deleted: ${reason}. Then run`, retry]
}
