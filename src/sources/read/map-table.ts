/**
 * Parses a project map (see `project-map.ts`) in table form. The separator may be a comma, a semicolon or a tab.
 * Spreadsheets use a semicolon in locales with a decimal comma, and a tab in their "Unicode text" export. Two columns
 * are used and any others are ignored. A header row may identify the two columns.
 *
 * Invariant: this file does not validate cells, which is left to `project-map.ts`. It extracts two cells from each row,
 * and skips empty rows and any titles above the header.
 */
import { isProjectName } from '../../hub/index.ts'

export interface MapRow {
  readonly pattern: string
  /** Undefined if the row has no project cell. */
  readonly project: string | undefined
  /** The 1-based line number. */
  readonly line: number
}

/**
 * Checks whether the file is a table. Uses the file extension if it is a known one, and otherwise checks that every
 * line looks like a row.
 */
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
  // Rows above the header are normally skipped as titles. If one of them looks like a `pattern,project` rule, treat the
  // table as having no header, so that the rule is not lost.
  const at = found > 0 && filled.slice(0, found).some(({ written }) => isRule(written)) ? -1 : found
  const separator = separatorOf(filled[Math.max(at, 0)]?.written ?? '')
  const { pattern, project } = heads[at] ?? { pattern: 0, project: 1 }
  return filled.slice(at + 1).map(({ written, line }) => {
    const cells = cellsOf(written, separator)
    return { pattern: cells[pattern] ?? '', project: cells[project], line }
  })
}

/** The maximum number of title rows above the header. */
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

/** Groups lines into rows. A row spans several lines if a quoted cell, such as a note, contains line breaks. */
function recordsOf(lines: readonly string[]): WrittenRow[] {
  const rows: WrittenRow[] = []
  for (let at = 0; at < lines.length; at += 1) {
    const first = at
    at = lastLineOf(lines, first)
    rows.push({ written: lines.slice(first, at + 1).join('\n'), line: first + 1 })
  }
  return rows
}

/**
 * Returns the index of the last line of the row that starts at `first`. An opening quote counts only if its closing
 * quote is at the end of a cell. This prevents a stray quote from turning the rules below it into part of one cell.
 */
function lastLineOf(lines: readonly string[], first: number): number {
  const bare = (at: number): string => (lines[at] ?? '').replaceAll('""', '')
  const isOdd = (at: number): boolean => bare(at).split('"').length % 2 === 0
  if (!isRow(bare(first)) || !isOdd(first) || !/(?:^|[,;\t])"[^"]*$/.test(bare(first))) return first
  let last = first + 1
  while (last < lines.length && !isOdd(last)) last += 1
  return /^[^"]*"(?:$|[,;\t])/.test(bare(last)) ? last : first
}

/**
 * Splits the text into lines. Accepts the bare CR that Mac spreadsheets may write, and drops a leading `sep=;`, which
 * is Excel's separator hint.
 */
function linesOf(text: string): string[] {
  return text.replace(/^sep=.(?=[\r\n])/i, '').split(/\r\n?|\n/)
}

/**
 * Checks whether a line has content. Returns false for a comment, and for a line that contains only separators, which
 * spreadsheets write for a cleared row.
 */
function isRow(line: string): boolean {
  return /[^\s,;"]/.test(line) && !/^\s*#/.test(line)
}

/** Splits a line into cells. All quotes are removed, because ids and project names cannot contain them. */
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
 * Returns the column indexes that a header row defines, or undefined if the row is not a header. A `project` cell alone
 * does not prove a header, because a project may be called `project`.
 */
function headOf(cells: readonly string[]): Columns | undefined {
  const project = cells.findIndex((cell) => /^projects?$/i.test(cell))
  if (project === -1) return undefined
  const pattern = cells.findIndex((cell) => OBJECTS.test(cell))
  if (pattern !== -1) return { pattern, project }
  // `Project` with a capital letter must be a header, because project names are lower case.
  return /[A-Z]/.test(cells[project] ?? '') ? { pattern: project === 0 ? 1 : 0, project } : undefined
}
