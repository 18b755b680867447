/** Rows as lines with aligned columns, made harmless for a terminal. Pure. */
import { visible } from '../base/sensitive/index.ts'

/** A longer cell shifts its own row, and not all of them. */
const WIDEST = 56

export function table(rows: readonly (readonly string[])[]): string[] {
  const cells = rows.map((row) => row.map(visible))
  const widths: number[] = []
  for (const row of cells)
    for (const [column, { length }] of row.entries())
      if (length <= WIDEST) widths[column] = Math.max(widths[column] ?? 0, length)
  return cells.map((row) =>
    row
      .map((cell, column) => cell.padEnd(widths[column] ?? 0))
      .join('  ')
      .trimEnd(),
  )
}
