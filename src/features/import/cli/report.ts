/** The report of an import: on the screen, as the document of `--json`, and as a file. It has no secret value. */
import { extname } from 'node:path'
import { type ImportReport, importReport, renderReport, renderReportMarkdown } from '../../../sources/read/index.ts'
import { wrongCall } from '../../../base/findings/failure.ts'
import { shown } from '../../../core/runtime/open-hub.ts'
import { writePublicFile } from '../../../base/system/public-files.ts'
import { PLAIN, type Screen } from '../../../terminal/screen.ts'
import type { ImportOptions } from '../options.ts'
import type { ImportOutcome } from '../outcome.ts'
import { proofSummary } from './outcome.ts'
import type { OpenedImport } from '../opened-import.ts'

/** Shows the report. `--check` imports nothing, so it only shows what could not be read from the source. */
export function tellSelection(
  { readings, selection }: OpenedImport,
  { all = false, check = false }: ImportOptions,
  screen: Screen,
): ImportReport {
  const report = importReport(readings, selection)
  if (!check) screen.say(`${renderReport(report, { paint: screen.newsPaint, all })}\n`)
  const news = check
    ? report.findings.filter(({ severity }) => severity === 'error')
    : screen.quiet
      ? report.findings
      : []
  for (const { code, where, id, text } of news)
    screen.insist(`${[where, id, text].filter((part) => part !== undefined).join(': ')}  [${code}]`)
  return report
}

type Writer = (report: ImportReport, outcome: ImportOutcome | undefined) => string

const WRITERS: Readonly<Record<string, Writer>> = {
  '.json': (report, outcome) => `${JSON.stringify(importDocument(report, outcome), undefined, 2)}\n`,
  '.md': (report, outcome) => `${renderReportMarkdown(report)}\n${conclusion(outcome)}`,
  '.txt': (report, outcome) => `${renderReport(report, { paint: PLAIN, all: true })}\n${conclusion(outcome)}`,
}

/**
 * Checks the name of the report file before anything is read, so that a wrong one does not make a whole import fail at
 * its end. @throws {CommandError}
 */
export function checkReportFile({ report }: ImportOptions): void {
  if (report === undefined || WRITERS[extname(report)] !== undefined) return
  throw wrongCall(`--report ${report} has an ending that is no form of a report`, 'end it in .json, .md or .txt')
}

export function writeReport(
  report: ImportReport,
  outcome: ImportOutcome | undefined,
  options: ImportOptions,
  screen: Screen,
): void {
  screen.document(importDocument(report, outcome))
  const { report: file } = options
  const writer = file === undefined ? undefined : WRITERS[extname(file)]
  if (file === undefined || writer === undefined) return
  writePublicFile(file, writer(report, outcome))
  screen.say(`report in ${shown(file)}`)
}

function importDocument(report: ImportReport, outcome: ImportOutcome | undefined): unknown {
  if (outcome === undefined) return { ...report, outcome: null }
  // Programs read this field under the name `application`.
  const { applied: application, ...rest } = outcome
  return { ...report, outcome: { application, ...rest } }
}

function conclusion(outcome: ImportOutcome | undefined): string {
  if (outcome === undefined) return '\nNothing was imported.\n'
  const { notDone } = outcome.applied
  const lines = [
    ...notDone.map(({ address, text }) => `- not imported: ${address}: ${text}`),
    ...outcome.leftAlone.map(({ address, text }) => `- left alone: ${address}: ${text}`),
    ...outcome.proof.flatMap(({ kind, id, outcome: one }) =>
      one.kind === 'equal' ? [] : [`- ${one.kind}: ${kind}:${id}`],
    ),
  ]
  return `\n${proofSummary(outcome.proof)}.\n${lines.map((line) => `${line}\n`).join('')}`
}
