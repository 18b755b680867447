/**
 * Changes rows in Airflow's tables, inside a transaction that the caller manages.
 *
 * Invariant: before a row is changed, it is locked, read again and compared with the values that the caller saw. The
 * comparison is done here rather than in SQL, because MySQL's collations ignore case and trailing spaces.
 */
import { AirflowDatabaseError } from './errors.ts'
import { rawRow } from './cells.ts'
import type { Columns, RawRow, RowChange } from './database.ts'
import type { DatabaseReader, SqlValue } from './engine.ts'
import { type Dialect, deleteRow, insertRow, selectForUpdate, updateRow } from './sql.ts'
import type { Shape } from './tables.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** Applies the changes. @throws {AirflowDatabaseError} 'finish-row-changed', after which the caller must roll back. */
export async function changeRowsIn(
  reader: Pick<DatabaseReader, 'query' | 'dialect' | 'decode'>,
  changes: readonly RowChange[],
  shape: Shape,
): Promise<void> {
  for (const change of changes) {
    const { table, rowId } = change
    const [cells] =
      change.takesNewId === true ? [] : await reader.query(selectForUpdate(table, shape, reader.dialect), [rowId])
    const now = cells === undefined ? undefined : rawRow(table, cells, shape, reader.decode)
    if (!isSame(now, change.before)) throw rowChanged(change)
    const { sql, values } = statementFor(change, shape, reader.dialect)
    await reader.query(sql, values)
  }
}

/** Builds the INSERT, UPDATE or DELETE statement for a change. Columns that the table does not have are ignored. */
function statementFor(
  { table, rowId, before, after, takesNewId = false }: RowChange,
  shape: Shape,
  dialect: Dialect,
): { readonly sql: string; readonly values: readonly SqlValue[] } {
  if (after === undefined) return { sql: deleteRow(table, shape, dialect), values: [rowId] }
  const names = shape.columns[table].filter((name) => after[name] !== undefined)
  const values = names.map((name) => after[name] ?? null)
  if (takesNewId) return { sql: insertRow(table, names, shape, dialect), values }
  return before === undefined
    ? { sql: insertRow(table, ['id', ...names], shape, dialect), values: [rowId, ...values] }
    : { sql: updateRow(table, names, shape, dialect), values: [...values, rowId] }
}

/** Checks whether a row still has the column values that the caller saw. A row with undecodable bytes never matches. */
function isSame(now: RawRow | undefined, before: Columns | undefined): boolean {
  if (now === undefined || before === undefined) return now === undefined && before === undefined
  if (now.unreadable !== undefined) return false
  return Object.entries(before).every(([name, value]) => now.columns[name] === value)
}

function rowChanged({ table, rowId, before, after }: RowChange): AirflowDatabaseError {
  const key = (before ?? after)?.[table === 'connection' ? 'conn_id' : 'key']
  const name = typeof key === 'string' ? `${table} ${JSON.stringify(key)} (row ${rowId})` : `${table} row ${rowId}`
  const text = before === undefined ? 'has been recreated' : 'was modified after it was read'
  return new AirflowDatabaseError('finish-row-changed', `${name} ${text}; nothing was changed`, {
    hint: `the row was edited in Airflow in the meantime; import again, then run ${plenum('import finish')}`,
  })
}
