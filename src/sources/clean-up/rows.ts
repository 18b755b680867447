/**
 * Rows of Airflow's database in a clean-up: compares each planned change with the row as it is now, and decides whether
 * the change can be made. The same decides about the reversed change when a clean-up is undone. Pure, except for
 * `readAllRows`.
 *
 * Values stay as the database has them: encrypted ones stay encrypted. If Airflow's Fernet key is rotated and the old
 * key is dropped, Airflow cannot read a row that is put back afterwards.
 */
import type { AirflowDatabase, Columns, RawRow, RowChange } from '../../airflow/db/index.ts'
import type { FoundEntry } from '../read/found.ts'
import { isSameJson, type Sensitive, sensitive } from '../../base/sensitive/index.ts'

/** What a clean-up needs of the database. */
export type RowStore = Pick<AirflowDatabase, 'identity' | 'readRows' | 'changeRows'>

/** What a row holds now. `finding`: it cannot be read. `blanked`: an earlier clean-up emptied it. */
export type RowReading =
  | { readonly kind: 'found'; readonly found: FoundEntry }
  | { readonly kind: 'finding' }
  | { readonly kind: 'blanked' }

export interface RowEdit {
  readonly kind: 'connection' | 'variable'
  readonly id: string
  readonly where: string
  readonly change: Sensitive<RowChange>
}

export async function readAllRows(store: RowStore, signal?: AbortSignal): Promise<RawRow[]> {
  const rows: RawRow[] = []
  await store.readRows((batch) => void rows.push(...batch), signal)
  return rows
}

/** What to do with a planned change, given the row as it is now. */
export type RowFate =
  | { readonly kind: 'change'; readonly change: RowChange }
  /** The row already is as the change would make it. */
  | { readonly kind: 'done' }
  /** The change cannot be made; `text` says why. */
  | { readonly kind: 'other'; readonly text: string }

export class RowIndex {
  readonly #byId = new Map<string, RawRow>()
  readonly #byKey = new Map<string, RawRow>()

  constructor(rows: readonly RawRow[]) {
    for (const row of rows) {
      this.#byId.set(`${row.table}:${row.rowId}`, row)
      this.#byKey.set(`${row.table}:${row.key}`, row)
    }
  }

  find({ table, rowId }: Pick<RawRow, 'table' | 'rowId'>): RawRow | undefined {
    return this.#byId.get(`${table}:${rowId}`)
  }

  /** `key`: the conn_id or key of the row that the change is about. */
  fateOf(change: RowChange, key: string): RowFate {
    const now = this.find(change)?.columns
    if (isSameJson(now, change.after)) return { kind: 'done' }
    if (!isSameJson(now, change.before)) {
      return { kind: 'other', text: now === undefined ? 'the row is gone' : 'the row was changed since' }
    }
    const other = change.before === undefined ? this.#byKey.get(`${change.table}:${key}`) : undefined
    return other === undefined
      ? { kind: 'change', change }
      : { kind: 'other', text: 'there is another row of this name' }
  }
}

export function reversed({ before, after, ...row }: RowChange): RowChange {
  return { ...row, before: after, after: before }
}

export function rowEdit(row: RawRow, id: string, where: string, after: Columns | undefined): RowEdit {
  const { table, rowId, columns } = row
  return { kind: table, id, where, change: sensitive({ table, rowId, before: columns, after }) }
}
