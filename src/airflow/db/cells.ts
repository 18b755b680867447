/**
 * Converts a row from any database driver to a `RawRow`.
 *
 * If a column contains bytes that are not valid text, Plenum does not guess their encoding. It lists the column in
 * `unreadable` and replaces the value with a digest, which is enough to detect later edits to the row.
 */
import { createHash } from 'node:crypto'
import type { Columns, RawRow, TableName } from './database.ts'
import { FLAGS, type Shape } from './tables.ts'
import { decodeExactly } from '../../base/text/decode.ts'

/** The alias of the column that holds a row's team name. A join in `sql.ts` adds this column. */
export const TEAM_ALIAS = 'plenum_team'

/** Decodes bytes in the database's encoding. Returns undefined if they are not valid text. */
export type Decode = (bytes: Uint8Array) => string | undefined

export function textDecoder(encoding: string = 'utf-8'): Decode {
  return (bytes) => decodeExactly(bytes, encoding)
}

export function rawRow(
  table: TableName,
  cells: Readonly<Record<string, unknown>>,
  shape: Shape,
  decode: Decode,
): RawRow {
  const unreadable: string[] = []
  const columns: Record<string, Columns[string]> = {}
  for (const name of shape.columns[table]) {
    const value = cellValue(name, cells[name], decode)
    columns[name] = value.kind === 'value' ? value.value : value.digest
    if (value.kind === 'bytes') unreadable.push(name)
  }
  const team = cellValue(TEAM_ALIAS, cells[TEAM_ALIAS], decode)
  const key = columns[table === 'connection' ? 'conn_id' : 'key']
  return {
    table,
    rowId: Number(cells['id']),
    key: typeof key === 'string' ? key : '',
    columns,
    ...(team.kind === 'value' && typeof team.value === 'string' ? { team: team.value } : {}),
    ...(unreadable.length === 0 ? {} : { unreadable }),
  }
}

type Cell =
  { readonly kind: 'value'; readonly value: Columns[string] } | { readonly kind: 'bytes'; readonly digest: string }

function cellValue(name: string, cell: unknown, decode: Decode): Cell {
  if (cell === null || cell === undefined) return { kind: 'value', value: null }
  if (FLAGS.has(name) && (cell === 0 || cell === 1)) return { kind: 'value', value: cell === 1 }
  if (typeof cell === 'string' || typeof cell === 'number' || typeof cell === 'boolean')
    return { kind: 'value', value: cell }
  if (cell instanceof Uint8Array) {
    const text = decode(cell)
    return text === undefined
      ? { kind: 'bytes', digest: `sha256:${createHash('sha256').update(cell).digest('hex')}` }
      : { kind: 'value', value: text }
  }
  // Someone changed the column to another type, such as a date.
  return { kind: 'value', value: cell instanceof Date ? cell.toISOString() : JSON.stringify(cell) }
}
