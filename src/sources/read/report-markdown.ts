/**
 * Renders the import report as Markdown, for storing with the hub or attaching to a ticket. It has one table for each
 * group and is never truncated.
 *
 * Invariant: like `report-text.ts`, it never shows a value. Text from a source is escaped, so it cannot become markup.
 */
import { countsText, digits, reportGroups } from './report-rows.ts'
import { visible } from '../../base/sensitive/index.ts'
import type { ImportReport } from './report.ts'

/** Returns the report as Markdown, ending with a newline. */
export function renderReportMarkdown(report: ImportReport): string {
  const sources = report.sources.map(({ label, facts, found }) => {
    return `- ${[label, ...facts, `${digits(found)} found`].map(escaped).join(', ')}`
  })
  const groups = reportGroups(report).flatMap(({ title, rows }) => [
    '',
    `## ${escaped(title)}: ${digits(rows.length)}`,
    '',
    '| kind | name | |',
    '|---|---|---|',
    ...rows.map(({ kind, id, text, note, below }) => {
      const cells = [kind, id, [text, note, ...below].filter((line) => line !== '').join('; ')]
      return `| ${cells.map(escaped).join(' | ')} |`
    }),
  ])
  return ['# Import', '', ...sources, '', escaped(countsText(report.counts)), ...groups, ''].join('\n')
}

/** Escapes every character that Markdown or inline HTML could treat as markup. */
function escaped(text: string): string {
  return visible(text)
    .replaceAll(/[\\`*_{}[\]<>#|~!&]/g, String.raw`\$&`)
    .replaceAll(/ {2,}/g, ' ')
}
