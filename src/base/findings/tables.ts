/** Generates the tables in `docs/reference/errors.md` from the catalogue. The rest of that page is not generated. */
import { type Entry, explanationOf, GROUPS } from './catalogue.ts'

/**
 * Regenerates the tables in the text of `docs/reference/errors.md`. Each group of error codes has a section with the
 * same title, and its table goes at the end of that section. Headings and notes are unchanged.
 */
export function withTables(page: string): string {
  const sections = page.split(/^(?=## )/m)
  const missing = GROUPS.filter(({ title }) => !sections.some((section) => titleOf(section) === title))
  if (missing.length > 0)
    throw new Error(
      `docs/reference/errors.md is missing these headings: ${missing.map(({ title }) => title).join(', ')}`,
    )
  const made = sections.map((section) => {
    const group = GROUPS.find(({ title }) => title === titleOf(section))
    return group === undefined ? section : `${notesOf(section)}\n\n${tableOf(group.codes)}\n\n`
  })
  return `${made.join('').trimEnd()}\n`
}

function titleOf(section: string): string | undefined {
  return /^## (.*)$/m.exec(section)?.[1]
}

function notesOf(section: string): string {
  return section.replaceAll(/^\|.*\n/gm, '').trimEnd()
}

function tableOf(codes: ReadonlyMap<string, Entry>): string {
  const hasStatus = [...codes.values()].some(({ status }) => status !== undefined)
  const row = (code: string, status: string, ...texts: readonly string[]): string =>
    `| ${[code, ...(hasStatus ? [status] : []), ...texts].join(' | ')} |`
  return [
    row('code', 'status', 'what happened', 'what to do'),
    `|${'---|'.repeat(hasStatus ? 4 : 3)}`,
    ...[...codes].map(([code, entry]) =>
      row(`\`${code}\``, `${entry.status ?? ''}`, entry.happened, explanationOf(entry).fix),
    ),
  ].join('\n')
}
