/** Implements `plenum doctor`. */
import { join, relative } from 'node:path'
import { type DoctorFinding, findingOf, LEVELS } from '../model/index.ts'
import { explain } from '../../../base/findings/index.ts'
import { applyBaseline } from '../baseline-file.ts'
import { examine } from '../examine.ts'
import { ask, showProposal } from '../../adopt/cli/index.ts'
import { writeSarif } from '../../../terminal/ci-report.ts'
import { reportText } from './output.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { DoctorFlags } from './options.ts'
import { concludeDryRun } from '../../../terminal/dry-run.ts'
import { requireWritable } from '../../../base/system/atomic-write.ts'
import { plural } from '../../../base/text/plural.ts'

export async function doctor(given: string | undefined, options: DoctorFlags, screen: Screen): Promise<number> {
  const folder = given ?? options.hub ?? '.'
  const edited = options.fix === true ? await fix(folder, options, screen) : []
  const examined = await examine({ ...options, folder, observer: screen })
  const left = applyBaseline(examined.findings, folder, options)
  if (options.dryRun === true) {
    const { sarif } = options
    if (sarif !== undefined) requireWritable(sarif)
    // A dry run does not apply the fixes, so it cannot count the findings that would remain.
    const listed =
      edited.length > 0 ? 'the findings that remain after the fixes' : plural(examined.findings.length, 'finding')
    const writesBaseline = left.isOutdated === true || (options.writeBaseline === true && edited.length > 0)
    return concludeDryRun(screen, [
      ...edited.map((path) => `write ${path}`),
      ...(writesBaseline ? [`write ${left.file} with ${listed}`] : []),
      ...(sarif === undefined ? [] : [`write the SARIF log ${sarif}`]),
    ])
  }
  const findings = left.findings.map((found) => forDisplay(found, folder))
  const known = examined.findings.length - findings.length
  const report = { ...examined, findings, silenced: examined.silenced.length, known }
  if (options.sarif !== undefined)
    await writeSarif(
      options.sarif,
      findings.map(({ message, ...found }) => ({ ...found, text: message })),
    )
  if (screen.json) screen.document(report)
  else screen.print(reportText(report, options, screen.paint))
  for (const { severity, code, message, hint, at } of findings)
    if (severity !== 'note') screen.annotate(severity, code, hint === undefined ? message : `${message}\n${hint}`, at)
  if (options.writeBaseline === true) screen.say(`Wrote ${left.file}.`)
  if (options.dsn === undefined)
    screen.say(
      examined.managed === undefined
        ? "Not checked: the connections and variables in Airflow's database. Pass --dsn URL to include them."
        : 'Not checked: the connections, variables and settings stored in the managed Airflow service.',
    )
  if (!options.tools || examined.missingTools.includes('gitleaks'))
    screen.say(
      'Not checked: secrets in comments and in other kinds of files, because gitleaks did not run. Doctor itself only checks the usual locations of Airflow secrets.',
    )
  if (examined.missingTools.length > 0) screen.say(`Skipped (not installed): ${examined.missingTools.join(', ')}.`)
  // Doctor cannot tell a Snowflake password from an access token that it does not see.
  const certain = findings.filter(({ code }) => code !== 'snowflake-password-login')
  return certain.some(({ severity }) => LEVELS.indexOf(severity) <= LEVELS.indexOf(options.failOn)) ? 1 : 0
}

/**
 * Runs `--fix` and returns the paths of the files in the proposed fix, whether or not it was applied. Prints to stderr
 * so that stdout contains only the report.
 */
async function fix(folder: string, options: DoctorFlags, screen: Screen): Promise<string[]> {
  const { dryRun = false } = options
  const { fixFindings } = await import('../../adopt/index.ts')
  const { status, files } = await fixFindings(folder, {
    ...options,
    show: (proposal) => showProposal(proposal, screen, false),
    approve: async () => !dryRun && ask('Change these files?', options.yes, screen),
  })
  if (!dryRun)
    screen.say(status === 'done' ? 'Files updated. Run `git diff` to review the changes.' : 'Nothing was changed.')
  return files.map(({ path }) => path)
}

/**
 * Prepares a finding for display. Adds the default hint for the finding's `code`. Makes the file path relative to the
 * current folder, so that editors and CI can open the file.
 */
function forDisplay({ code, severity, at, where, id, message, hint }: DoctorFinding, folder: string): DoctorFinding {
  const place = at === undefined ? where : { ...at, file: relative('.', join(folder, at.file)) }
  return findingOf({ code, level: severity }, { at: place, id, text: message, hint: hint ?? explain(code)?.fix })
}
