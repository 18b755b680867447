/**
 * Outputs an import's report to the terminal, as the `--json` document or to a file. The report contains no secret
 * values.
 */
import { extname } from 'node:path'
import { type ImportReport, importReport, renderReport, renderReportMarkdown } from '../../../sources/read/index.ts'
import { usageError } from '../../../base/findings/failure.ts'
import { abridged } from '../../../base/text/plural.ts'
import { warnOfComposeUses } from '../../../core/entries/outside-vault.ts'
import { warn } from '../../../core/runtime/observer.ts'
import { shown } from '../../../core/runtime/open-hub.ts'
import { writePublicFile } from '../../../base/system/public-files.ts'
import { PLAIN, type Screen } from '../../../terminal/screen.ts'
import type { ImportedEnvVar } from '../list-env-vars.ts'
import type { ImportOptions } from '../options.ts'
import type { ImportOutcome } from '../outcome.ts'
import { readBackSummary } from './outcome.ts'
import type { OpenedImport } from '../opened-import.ts'

/** Prints the import report. For `import check`, prints only the source's errors and what is not compared. */
export function reportSelection(
  { readings, selection, hub, envVars = [] }: OpenedImport,
  { all = false, check = false, finish }: ImportOptions,
  screen: Screen,
): ImportReport {
  const report = importReport(readings, selection)
  if (!check)
    screen.say(`${renderReport(report, { paint: screen.stderrPaint, all, isCleanUp: finish !== undefined })}\n`)
  if (!check && finish === undefined && envVars.length > 0) screen.say(`${maskingText(envVars, all)}\n`)
  if (hub.current !== undefined)
    warnOfComposeUses(
      hub.current,
      envVars.map(({ name }) => name),
      screen,
    )
  const news = check
    ? report.findings.filter(({ severity }) => severity === 'error')
    : screen.quiet
      ? report.findings
      : []
  for (const { code, where, id, text } of news)
    screen.sayAlways(`${[where, id, text].filter((part) => part !== undefined).join(': ')}  [${code}]`)
  const skipped = [
    ...report.leftOut.filter(({ reason }) => reason !== 'not-asked' && reason !== 'default'),
    ...report.findings.filter(({ code }) => code === 'import-setting-secret'),
  ]
  if (check && skipped.length > 0) {
    const names = abridged([...new Set(skipped.flatMap(({ id }) => id ?? []))], 20)
    warn(
      screen,
      `not compared with Vault, because the import skips them: ${names}`,
      'keep them in the source; a dry run of the import gives the reasons',
    )
  }
  return report
}

/** Every setting is named, because a wrong guess leaves a secret unmasked. */
function maskingText(variables: readonly ImportedEnvVar[], all: boolean): string {
  const [secrets = [], settings = []] = [false, true].map((wanted) =>
    variables.flatMap(({ name, isSetting }) => (isSetting === wanted ? name : [])),
  )
  return [
    `secrets, masked in task logs: ${abridged(secrets, all ? secrets.length : 50) || 'none'}`,
    `settings, NOT masked: ${settings.join(', ') || 'none'}`,
    'to correct that, repeat the command with --secret NAME or --setting NAME',
  ].join('\n')
}

type Writer = (report: ImportReport, outcome: ImportOutcome | undefined) => string

const WRITERS: Readonly<Record<string, Writer>> = {
  '.json': (report, outcome) => `${JSON.stringify(importDocument(report, outcome), undefined, 2)}\n`,
  '.md': (report, outcome) => `${renderReportMarkdown(report)}\n${conclusion(outcome)}`,
  '.txt': (report, outcome) => `${renderReport(report, { paint: PLAIN, all: true })}\n${conclusion(outcome)}`,
}

/**
 * Validates the file extension of `--report`. Called before the import starts, because the report is written last.
 * @throws {CommandError}
 */
export function checkReportFile({ report }: ImportOptions): void {
  if (report === undefined || WRITERS[extname(report)] !== undefined) return
  throw usageError(
    `--report ${report} has an unsupported file extension`,
    'use a file name that ends in .json, .md or .txt',
  )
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
  screen.say(`report written to ${shown(file)}`)
}

function importDocument(report: ImportReport, outcome: ImportOutcome | undefined): object {
  if (outcome === undefined) return { ...report, outcome: null }
  // The published JSON name of this field is `application`.
  const { applied: application, ...rest } = outcome
  return {
    ...report,
    outcome: { application, ...rest },
  }
}

function conclusion(outcome: ImportOutcome | undefined): string {
  if (outcome === undefined) return '\nNothing was imported.\n'
  const { notDone } = outcome.applied
  const lines = [
    ...notDone.map(({ address, message }) => `- not imported: ${address}: ${message}`),
    ...outcome.leftAlone.map(({ address, message }) => `- not changed: ${address}: ${message}`),
    ...outcome.proof.flatMap(({ kind, id, outcome: one }) =>
      one.kind === 'equal' ? [] : [`- ${one.kind}: ${kind}:${id}`],
    ),
  ]
  return `\n${readBackSummary(outcome.proof)}.\n${lines.map((line) => `${line}\n`).join('')}`
}
