/**
 * Writes the report of an import for the terminal: the sources, then group by group a line for each object, then one
 * line with the totals.
 *
 * Invariant: no value is shown, because a report holds none. Text that came from a source (ids, places) cannot steer
 * the terminal. Each long group is cut by itself, so that a thousand new entries never push an error out of sight.
 */
import { visible } from '../../base/sensitive/index.ts'
import { countsText, digits, reportGroups, type ReportGroup } from './report-rows.ts'
import type { ImportReport } from './report.ts'
import { table } from '../../base/text/table.ts'

/** Colours, or functions that return their text as it is. */
export interface ReportPaint {
  readonly good: (text: string) => string
  readonly bad: (text: string) => string
  readonly warn: (text: string) => string
  readonly dim: (text: string) => string
  readonly bold: (text: string) => string
}

export interface RenderReportOptions {
  readonly paint: ReportPaint
  /** Cut nothing. */
  readonly all: boolean
  /** The most rows of one group, unless `all` is set. Default 40. */
  readonly most?: number | undefined
}

const MAX_ROWS = 40
const WIDEST_ID = 48
const WIDEST_TEXT = 32
const KIND_WIDTH = '  + connection'.length

/** Without a line break at the end. */
export function renderReport(report: ImportReport, options: RenderReportOptions): string {
  const { paint, all, most = MAX_ROWS } = options
  const sources = report.sources.map(({ label, facts, found }) => {
    return `${paint.bold(visible(label))}: ${[...facts, `${digits(found)} found`].map(visible).join(', ')}`
  })
  const groups = reportGroups(report).map((group) => groupText(group, all ? group.rows.length : most, paint))
  return [...sources, ...groups, '', paint.bold(countsText(report.counts))].join('\n')
}

function groupText({ sign, tone, title, rows }: ReportGroup, most: number, paint: ReportPaint): string {
  const shown = rows.slice(0, most)
  const hidden = rows.length - shown.length
  const hasKind = shown.some(({ kind }) => kind !== '')
  const hasText = shown.some(({ text }) => text !== '')
  const cells = shown.flatMap(({ kind, id, text, note, below }) => [
    [
      `  ${paint[tone](sign)} ${hasKind ? kind : visible(id)}`,
      ...(hasKind ? [visible(id)] : []),
      ...(hasText ? [visible(text)] : []),
      note === '' ? '' : paint.dim(visible(note)),
    ],
    ...below.map((line) => [`      ${paint.dim(visible(line))}`]),
  ])
  const widths = hasKind
    ? { minWidths: [KIND_WIDTH], maxWidths: [KIND_WIDTH, WIDEST_ID, WIDEST_TEXT] }
    : { maxWidths: [WIDEST_ID, WIDEST_TEXT] }
  const lines = table(cells, { ...widths, colored: true })
  const rest = hidden === 0 ? [] : [paint.dim(`    … and ${digits(hidden)} more (--all shows them)`)]
  return ['', title, ...lines, ...rest].join('\n')
}
