/**
 * Compares each planned change to Airflow's database with the current row, and decides whether the change can be
 * applied. An undo runs the same check on the reversed change. Pure, except for `readAllRows`.
 *
 * Values are recorded exactly as the database stores them, so encrypted values stay encrypted. A restored row therefore
 * needs the Fernet key that encrypted it. If that key was dropped after a key rotation, Airflow cannot read the row.
 */
import type { AirflowDatabase, Columns, RawRow, RowChange } from '../../airflow/db/index.ts'
import type { FoundEntry } from '../read/found.ts'
import { isSameJson, type Sensitive, sensitive } from '../../base/sensitive/index.ts'

/** The database operations that a clean-up needs. */
export type RowStore = Pick<AirflowDatabase, 'identity' | 'readRows' | 'changeRows'>

/**
 * The result of reading a row. `finding` means that the row is unreadable. `blanked` means that an earlier clean-up
 * emptied the row.
 */
export type RowReading =
  { readonly kind: 'found'; readonly found: FoundEntry } | { readonly kind: 'finding' } | { readonly kind: 'blanked' }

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

/** The action to take for a planned change, given the row's current state. */
export type RowDecision =
  | { readonly kind: 'change'; readonly change: RowChange }
  /** The row is already in the planned state. */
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

  /** Decides whether a planned change can be applied. `key` is the conn_id or variable key of the affected row. */
  fateOf(change: RowChange, key: string): RowDecision {
    const now = this.find(change)?.columns
    if (isSameJson(now, change.after)) return { kind: 'done' }
    if (!isSameJson(now, change.before)) {
      return {
        kind: 'other',
        text: now === undefined ? 'the row no longer exists' : 'the row has been modified in the meantime',
      }
    }
    const other = change.before === undefined ? this.#byKey.get(`${change.table}:${key}`) : undefined
    return other === undefined
      ? { kind: 'change', change }
      : { kind: 'other', text: 'another row with the same conn_id or variable key now exists' }
  }

  /** Like `fateOf`, in a database that may have been reset. A row that is missing there is inserted with a new id. */
  fateAfterReset(change: RowChange, key: string): RowDecision {
    const now = this.#byKey.get(`${change.table}:${key}`)
    if (now === undefined) return { kind: 'change', change: { ...change, before: undefined, takesNewId: true } }
    return this.fateOf({ ...change, rowId: now.rowId }, key)
  }
}

export function reversed({ before, after, ...row }: RowChange): RowChange {
  return { ...row, before: after, after: before }
}

export function rowEdit(row: RawRow, id: string, where: string, after: Columns | undefined): RowEdit {
  const { table, rowId, columns } = row
  return { kind: table, id, where, change: sensitive({ table, rowId, before: columns, after }) }
}
