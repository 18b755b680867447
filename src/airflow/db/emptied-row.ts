/**
 * The form in which `--finish` leaves a row. The row stays, so that people see where the secret went, and is empty, so
 * that Airflow cannot fall back on it.
 *
 * Invariant: `isEmptied` is true for exactly that form. When somebody has filled in a single field, the row counts as
 * edited.
 */
import type { Columns, RawRow } from './database.ts'
import { FLAGS } from './tables.ts'

export const EMPTIED_DESCRIPTION = 'moved to Vault by Plenum'

const KEPT: ReadonlySet<string> = new Set(['conn_id', 'key', 'conn_type', 'team_id', 'team_name'])

export function emptiedColumns({ columns }: RawRow): Columns {
  return Object.fromEntries(Object.entries(columns).map(([name, value]) => [name, blank(name, value)]))
}

export function isEmptied(row: RawRow): boolean {
  const blanked = emptiedColumns(row)
  return (
    row.columns['description'] === EMPTIED_DESCRIPTION &&
    Object.keys(blanked).every((name) => row.columns[name] === blanked[name])
  )
}

function blank(name: string, value: Columns[string]): Columns[string] {
  if (KEPT.has(name)) return value
  if (FLAGS.has(name)) return false
  if (name === 'description') return EMPTIED_DESCRIPTION
  // A variable without a value fails in Airflow's own list of variables.
  return name === 'val' ? '' : null
}
