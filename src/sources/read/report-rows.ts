/**
 * Arranges the import report in groups of rows, most important group first. `report-text.ts` and `report-markdown.ts`
 * format the rows.
 *
 * Nothing is listed twice: an entry that is rejected or has a conflict appears under the errors, not under the skipped
 * entries.
 */
import type { Finding } from './found.ts'
import type { ImportReport, ReportCounts } from './report.ts'
import { LEFT_OUT_REASONS, type LeftOutReason } from './selection.ts'
import { abridged } from '../../base/text/plural.ts'
import { storedEnvName } from '../../hub/env-var-entry.ts'

export interface ReportRow {
  /** The kind of entry, such as `connection` or `variable`. Empty if the row shows only an id. */
  readonly kind: string
  readonly id: string
  readonly text: string
  /** A remark that is shown after `text`. */
  readonly note: string
  /** Additional lines that are shown under the row. */
  readonly below: readonly string[]
}

export interface ReportGroup {
  readonly sign: string
  readonly tone: 'good' | 'bad' | 'warn' | 'dim'
  readonly title: string
  readonly rows: readonly ReportRow[]
}

/** Returns the groups of the report, omitting empty ones. */
export function reportGroups(report: ImportReport): ReportGroup[] {
  const groups: readonly ReportGroup[] = [
    { sign: 'x', tone: 'bad', title: 'errors', rows: findingRows(report, 'error') },
    { sign: '!', tone: 'warn', title: 'warnings', rows: findingRows(report, 'warning') },
    { sign: '!', tone: 'warn', title: 'conflicts resolved with --prefer', rows: decidedRows(report) },
    { sign: '=', tone: 'warn', title: 'same value under several names', rows: duplicateRows(report) },
    { sign: '+', tone: 'good', title: 'to import', rows: entryRows(report) },
    ...Object.entries(LEFT_OUT_TITLES).map(
      ([reason, title]): ReportGroup => ({ sign: '-', tone: 'dim', title, rows: leftOutRows(report, reason) }),
    ),
  ]
  return groups.filter(({ rows }) => rows.length > 0)
}

/**
 * The report groups skipped entries by reason, under these titles. If a reason has no title here, its entries appear
 * under errors, warnings or conflicts.
 */
const LEFT_OUT_TITLES: Readonly<Partial<Record<LeftOutReason, string>>> = {
  declared: 'skipped: plenum.yaml declares another source for the value',
  'name-class': 'skipped: environment variables excluded by --names or --class',
  default: "skipped: Airflow's unmodified default connections",
  'not-asked': 'skipped: excluded by --only or --except',
}

const LEFT_OUT_LABELS: Readonly<Record<LeftOutReason, string>> = {
  'not-asked': 'not selected',
  default: 'unmodified default',
  'name-class': 'excluded by --names or --class',
  declared: 'declared with another source',
  'not-preferred': 'overridden by --prefer',
  'by-service': 'with different values per service',
  collision: 'in conflict',
  refused: 'rejected',
}

/**
 * Returns the summary line, such as `1,012 found: 1,000 become 998 entries; skipped: 12 (10 not selected, 2 in
 * conflict); 1 error`.
 */
export function countsText({ found, taken, entries, leftOut, errors, warnings, otherFindings }: ReportCounts): string {
  const reasons = LEFT_OUT_REASONS.filter((reason) => leftOut[reason] > 0)
  const total = reasons.reduce((sum, reason) => sum + leftOut[reason], 0)
  const named = reasons.map((reason) => `${digits(leftOut[reason])} ${LEFT_OUT_LABELS[reason]}`).join(', ')
  const parts = [
    `${digits(found)} found: ${digits(taken)} ${taken === 1 ? 'becomes' : 'become'} ${digits(entries)} ${entries === 1 ? 'entry' : 'entries'}`,
    total === 0 ? '' : `skipped: ${digits(total)} (${named})`,
    [counted(errors, 'error'), counted(warnings, 'warning')].filter((text) => text !== '').join(', '),
    otherFindings === 0 ? '' : `${counted(otherFindings, 'finding')} about entries that were not selected`,
  ]
  return parts.filter((text) => text !== '').join('; ')
}

export function digits(count: number): string {
  return count.toLocaleString('en-US')
}

function findingRows({ findings }: ImportReport, severity: Finding['severity']): ReportRow[] {
  return findings
    .filter((finding) => finding.severity === severity)
    .map(({ code, id, where, text, hint }) => {
      const note = id === undefined || text.includes(where) ? `[${code}]` : `${where}  [${code}]`
      return { kind: '', id: id ?? where, text, note, below: hint === undefined ? [] : [hint] }
    })
}

function decidedRows({ collisions }: ImportReport): ReportRow[] {
  return collisions
    .filter(({ decided }) => decided !== undefined)
    .map(({ object, ids, where, decided }) => {
      return {
        kind: object,
        id: ids.join(', '),
        text: `using the value from ${decided}`,
        note: placesText(where),
        below: [],
      }
    })
}

function duplicateRows({ duplicates }: ImportReport): ReportRow[] {
  return duplicates.map(({ names }) => ({ kind: '', id: names.join('  =  '), text: '', note: '', below: [] }))
}

function entryRows({ entries }: ImportReport): ReportRow[] {
  return entries.map(({ kind, id, project, reason, where, notes }) => {
    const variable = storedEnvName({ kind, id })
    const subject = variable === undefined ? { kind, id } : { kind: 'env', id: variable }
    return { ...subject, text: project, note: `${reason}; ${placesText(where)}`, below: notes.map(({ text }) => text) }
  })
}

function leftOutRows({ leftOut }: ImportReport, wanted: string): ReportRow[] {
  return leftOut
    .filter(({ reason }) => reason === wanted)
    .map(({ kind, id, where, reason, text, hint }) => {
      const note = hint === undefined ? where : `${where}; ${hint}`
      // Print a reason for each entry that `--names` or `--class` excluded. For other skipped entries, the group's
      // title already gives the reason.
      return { kind, id, text: reason === 'name-class' ? text : '', note, below: [] }
    })
}

/** The maximum number of locations to list on one line. */
const MAX_PLACES = 3

function placesText(where: readonly string[]): string {
  return abridged(where, MAX_PLACES)
}

function counted(count: number, word: string): string {
  return count === 0 ? '' : `${digits(count)} ${word}${count === 1 ? '' : 's'}`
}
