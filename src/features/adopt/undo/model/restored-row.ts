/** Decides how `plenum adopt --undo` brings a deleted row back. Pure. */
import type { Columns, RawRow, RowChange } from '../../../../airflow/db/index.ts'
import { type JsonObject, readStoredConnection, readStoredVariable } from '../../../../airflow/index.ts'
import { isSameJson, type Json, type Sensitive } from '../../../../base/sensitive/index.ts'
import { isSameData } from '../../../../sources/clean-up/index.ts'
import type { RowReader } from '../../../../sources/read/index.ts'

export interface RowHistory {
  readonly deleted: RawRow
  /** The row that has the same conn_id or key now. */
  readonly existing: RawRow | undefined
  /** Vault's current value. Undefined if the entry was removed. */
  readonly current: Sensitive<JsonObject> | undefined
  /** Vault's value at the adoption, which a row that stayed may still have. */
  readonly adopted?: Sensitive<JsonObject> | undefined
}

export interface RowCipher {
  /** Decrypts with the keys that Airflow has before the undo. */
  readonly reader: RowReader
  /** Undefined if Airflow has no key after the undo. */
  readonly encrypt: ((text: Sensitive<string>) => string) | undefined
}

/** Returns `taken` if someone has created a different row with this ID, and `lost` if no usable value is left. */
export function restoredRow(
  { deleted, existing, current, adopted }: RowHistory,
  { reader, encrypt }: RowCipher,
): RowChange | 'taken' | 'lost' {
  const valueOf = (row: RawRow): Sensitive<JsonObject> | undefined => {
    const reading = reader.read(row)
    return reading.kind === 'found' ? reading.found.data : undefined
  }
  const old = valueOf(deleted)
  const after = [current, old].map((value) => value && columnsOf(deleted, value, encrypt)).find(Boolean)
  if (after === undefined) return 'lost'
  const { table, rowId, columns } = existing ?? deleted
  if (existing === undefined) return { table, rowId, before: undefined, after, takesNewId: true }
  // An init script may have created the row again, with its old value.
  const there = valueOf(existing)
  const isKnown = [old, adopted, valueOf({ ...deleted, columns: after })].some(
    (one) => one && there && isSameData(one, there),
  )
  return isKnown || isSameJson(columns, deleted.columns) ? { table, rowId, before: columns, after } : 'taken'
}

function columnsOf(
  { table, key, columns }: RawRow,
  data: Sensitive<JsonObject>,
  encrypt: RowCipher['encrypt'],
): Columns | undefined {
  const secret = (column: string, flag: string, text: Sensitive<string> | undefined): Columns => ({
    [column]: text === undefined ? null : (encrypt?.(text) ?? text.reveal()),
    [flag]: text !== undefined && encrypt !== undefined,
  })
  const reading = table === 'variable' ? readStoredVariable(data) : readStoredConnection(key, data, 'json')
  if (reading.kind === 'lost') return undefined
  if (reading.kind === 'variable') return { ...columns, ...secret('val', 'is_encrypted', reading.value) }
  const { connType, description, host, login, password, schema, port, extra } = reading.connection
  const { extra: written, conn_uri: uri } = data.reveal()
  // An extra is stored as a string if parsing would change its numbers.
  const extraText = extra?.map((parsed) => (typeof written === 'string' && !uri ? written : JSON.stringify(parsed)))
  return {
    ...columns,
    conn_type: cell(data.reveal()['conn_type'] ?? connType) ?? '',
    description: cell(description),
    host: cell(host),
    login: cell(login),
    schema: cell(schema),
    port: cell(port),
    ...secret('password', 'is_encrypted', password),
    ...secret('extra', 'is_extra_encrypted', extraText),
  }
}

function cell(value: Json = null): Columns[string] {
  return typeof value === 'object' && value !== null ? JSON.stringify(value) : value
}
