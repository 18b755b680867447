/**
 * Defines what a row in Airflow's database looks like after `plenum import finish` has emptied it. The row is kept so
 * that users can see where the secret went. The row's values are cleared so that Airflow cannot fall back to them.
 *
 * Invariant: `isEmptied` requires an exact match. If a user later fills in even one field, the row counts as edited.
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
  // Use an empty string for `val`, because a variable with a NULL value breaks Airflow's own variable list.
  return name === 'val' ? '' : null
}
