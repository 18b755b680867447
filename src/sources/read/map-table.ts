/**
 * Reads a project map (`project-map.ts`) that is a table: text with commas, semicolons (which spreadsheets write where
 * the comma is the decimal sign) or tabs (their "Unicode text"). Two columns count. A header line may say which two.
 *
 * Invariant: this file only picks two cells of each row, and leaves out empty rows and titles above the header.
 * `project-map.ts` checks the cells.
 */
import { isProjectName } from '../../hub/index.ts'

export interface MapRow {
  readonly pattern: string
  /** Undefined where the row has no such cell. */
  readonly project: string | undefined
  /** From 1. */
  readonly line: number
}

/** Whether the file is a table. The ending of its name decides, else whether every line looks like a row. */
export function isTable(name: string, text: string): boolean {
  if (/\.(?:csv|tsv)$/i.test(name)) return true
  if (/\.(?:ya?ml|json)$/i.test(name)) return false
  const lines = linesOf(text).filter(isRow)
  return lines.length > 0 && lines.every((line) => /^(?:(?!: )[^,;\t{}])+[,;\t][^:{}]*$/.test(line))
}

export function mapRows(text: string): MapRow[] {
  const filled = recordsOf(linesOf(text)).filter(({ written }) => isRow(written))
  const heads = filled.slice(0, MAX_TITLES + 1).map(({ written }) => headOf(cellsOf(written, separatorOf(written))))
  const found = heads.findIndex((head) => head !== undefined)
  // What stands above a header is a title, unless it could be a rule: a rule is never dropped.
  const at = found > 0 && filled.slice(0, found).some(({ written }) => isRule(written)) ? -1 : found
  const separator = separatorOf(filled[Math.max(at, 0)]?.written ?? '')
  const { pattern, project } = heads[at] ?? { pattern: 0, project: 1 }
  return filled.slice(at + 1).map(({ written, line }) => {
    const cells = cellsOf(written, separator)
    return { pattern: cells[pattern] ?? '', project: cells[project], line }
  })
}

/** Rows that may stand above the header. */
const MAX_TITLES = 10

function separatorOf(line: string): string {
  return /[,;\t]/.exec(line)?.[0] ?? ','
}

function isRule(line: string): boolean {
  const [pattern = '', project = ''] = cellsOf(line, separatorOf(line))
  return /^\S+$/.test(pattern) && isProjectName(project)
}

interface WrittenRow {
  readonly written: string
  readonly line: number
}

/** Joins the lines of a row in which a cell in quotes, such as a note, has line breaks. */
function recordsOf(lines: readonly string[]): WrittenRow[] {
  const rows: WrittenRow[] = []
  for (let at = 0; at < lines.length; at += 1) {
    const first = at
    at = lastLineOf(lines, first)
    rows.push({ written: lines.slice(first, at + 1).join('\n'), line: first + 1 })
  }
  return rows
}

/** A quote that does not close at the end of a cell joins nothing, so that it cannot swallow the rules below it. */
function lastLineOf(lines: readonly string[], first: number): number {
  const bare = (at: number): string => (lines[at] ?? '').replaceAll('""', '')
  const isOdd = (at: number): boolean => bare(at).split('"').length % 2 === 0
  if (!isRow(bare(first)) || !isOdd(first) || !/(?:^|[,;\t])"[^"]*$/.test(bare(first))) return first
  let last = first + 1
  while (last < lines.length && !isOdd(last)) last += 1
  return /^[^"]*"(?:$|[,;\t])/.test(bare(last)) ? last : first
}

/** Spreadsheets on a Mac may end lines in CR alone, and `sep=;` in front tells Excel the separator. */
function linesOf(text: string): string[] {
  return text.replace(/^sep=.(?=[\r\n])/i, '').split(/\r\n?|\n/)
}

/** Whether a line says something. Spreadsheets write bare separators for rows that were emptied. */
function isRow(line: string): boolean {
  return /[^\s,;"]/.test(line) && !/^\s*#/.test(line)
}

/** The cells of a line, without quotes: no id and no project has one in its name. */
function cellsOf(line: string, separator: string): string[] {
  const cells: string[] = []
  let cell = ''
  let isQuoted = false
  for (const sign of line) {
    if (sign === '"') {
      isQuoted = !isQuoted
    } else if (sign === separator && !isQuoted) {
      cells.push(cell.trim())
      cell = ''
    } else {
      cell += sign
    }
  }
  return [...cells, cell.trim()]
}

const OBJECTS = /^(?:id|pattern|name|key|(?:conn|connection|variable)s?(?:[ _]?(?:id|key|name))?)$/i

interface Columns {
  readonly pattern: number
  readonly project: number
}

/**
 * The columns that a header line names. Undefined where the row is no header: an id may go to a project that is
 * called `project`.
 */
function headOf(cells: readonly string[]): Columns | undefined {
  const project = cells.findIndex((cell) => /^projects?$/i.test(cell))
  if (project === -1) return undefined
  const pattern = cells.findIndex((cell) => OBJECTS.test(cell))
  if (pattern !== -1) return { pattern, project }
  // With capitals it is a header, because no project has capitals in its name.
  return /[A-Z]/.test(cells[project] ?? '') ? { pattern: project === 0 ? 1 : 0, project } : undefined
}
