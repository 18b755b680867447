/**
 * Parses a `--project-map` file in CSV form. Columns may be separated by commas, semicolons or tabs. Spreadsheets write
 * semicolons in locales with a decimal comma, and tabs in their "Unicode text" export. Only the pattern and project
 * columns are read. An optional header row says which columns those are. Empty rows and titles above the header are
 * skipped.
 *
 * Invariant: cells are returned unchecked. `project-map.ts` validates them.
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
 * Checks whether the file is a table. Returns true for `.csv` and `.tsv`, and false for `.yaml`, `.yml` and `.json`.
 * Any other file is a table if every line looks like a table row.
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
 * Returns the index of the last line of the row that starts at line `first`. A quoted cell can span lines if its
 * closing quote is followed by a separator or the end of a line. This condition stops a stray quote from merging
 * several rows into one.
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

/** Returns false for comments and empty rows. Spreadsheets write an empty row as separators only, such as `,,`. */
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
 * Finds the pattern and project columns in a header row. Returns undefined if the row is not a header. The word
 * `project` is not enough to identify a header, because it is also a valid project name.
 */
function headOf(cells: readonly string[]): Columns | undefined {
  const project = cells.findIndex((cell) => /^projects?$/i.test(cell))
  if (project === -1) return undefined
  const pattern = cells.findIndex((cell) => OBJECTS.test(cell))
  if (pattern !== -1) return { pattern, project }
  // `Project` with a capital letter must be a header, because project names are lower case.
  return /[A-Z]/.test(cells[project] ?? '') ? { pattern: project === 0 ? 1 : 0, project } : undefined
}
