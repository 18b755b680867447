/** Formats rows as lines with aligned columns. Pure. */
import { visible } from '../sensitive/index.ts'

export interface TableOptions {
  /** The minimum width of each column. Use it to align consecutive tables. */
  readonly minWidths?: readonly number[]
  /**
   * The maximum width of each column (default 56). A longer cell is not truncated: it pushes the rest of its row to the
   * right.
   */
  readonly maxWidths?: readonly number[]
  /**
   * Set this if cells may contain colour codes. `table` then leaves control characters unescaped, so the caller must
   * escape untrusted text.
   */
  readonly colored?: boolean
}

const MAX_WIDTH = 56
// oxlint-disable-next-line no-control-regex
const COLOR = /\u001b\[\d+m/g

/** Returns one line for each row. A row with a single cell spans all columns. */
export function table(rows: readonly (readonly string[])[], options: TableOptions = {}): string[] {
  const { minWidths = [], maxWidths = [], colored = false } = options
  const cells = colored ? rows : rows.map((row) => row.map(visible))
  const widths = [...minWidths]
  for (const row of cells.filter(({ length }) => length > 1))
    for (const [column, width] of row.map(widthOf).entries())
      if (width <= (maxWidths[column] ?? MAX_WIDTH)) widths[column] = Math.max(widths[column] ?? 0, width)
  const pad = (cell: string, column: number) => cell + ' '.repeat(Math.max(0, (widths[column] ?? 0) - widthOf(cell)))
  return cells.map((row) => row.map(pad).join('  ').trimEnd())
}

function widthOf(cell: string): number {
  return cell.replaceAll(COLOR, '').length
}
