/** Implements `plenum export`: checks the destination, writes the export and reports any entries that were omitted. */
import { usageError } from '../../../base/findings/failure.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { plural } from '../../../base/text/plural.ts'
import { openHub } from '../../../core/runtime/open-hub.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { checkFile, protectRedirection, refused, writeExport } from '../destination.ts'
import { type Export, exportEntries } from '../export.ts'
import type { ExportFormat } from '../formats.ts'
import type { ExportFlags } from './options.ts'
import { concludeDryRun } from '../../../terminal/dry-run.ts'
import { requireWritable } from '../../../base/system/atomic-write.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export async function exportCommand(
  options: ExportFlags,
  screen: Screen,
  format: ExportFormat,
  ids: readonly string[],
): Promise<number> {
  const { project, quoting, dryRun = false } = options
  const out = options.out === '-' ? undefined : options.out
  if (quoting !== undefined && format !== 'dotenv')
    throw usageError('--quoting applies only to the dotenv format', 'omit --quoting')
  if (out === '') throw usageError('--out is empty', 'specify a file path')
  const hub = openHub(options, screen, 'unchecked')
  if (out === undefined) await checkStdout(options, screen)
  else checkFile(out, options)
  const result = await interruptible((signal) =>
    exportEntries(hub, { format, quoting, project, ids, dryRun, observer: screen, signal }),
  )
  const { text, ...report } = result
  const isOk = reportGaps(result, screen, project !== undefined)
  const isComplete = result.leftOut.length === 0 && result.unseenFolders.length === 0
  // Write nothing if every entry failed, so that an empty export cannot replace a good one.
  const isWritten = isOk || result.exported.length > 0
  if (isWritten && dryRun) {
    if (out !== undefined) requireWritable(out)
    const change = `write ${countsOf(result, format)} to ${out ?? 'stdout'}, in plaintext`
    return concludeDryRun(screen, [change], { format, file: out, complete: isComplete, ...report })
  }
  if (isWritten && out !== undefined) writeExport(out, text, options)
  else if (isWritten) {
    const plaintext = text.reveal()
    screen.verbatim(screen.io.stdout.isTTY === true ? plaintext.split('\n').map(visible).join('\n') : plaintext)
  }
  screen.say(isWritten ? summary(result, format, out, isOk) : 'Nothing was exported.')
  if (isWritten && out !== undefined && format !== 'dotenv' && !/\.json$/i.test(out))
    screen.warn("Airflow's import command requires a file name that ends in .json")
  if (result.serviceSecrets > 0)
    screen.say(
      `Not included: ${plural(result.serviceSecrets, 'service secret')}. Use ${plenum('env')} to export service secrets.`,
    )
  screen.document({ format, file: isWritten ? out : undefined, complete: isComplete, ...report })
  return isOk ? 0 : 1
}

async function checkStdout(options: ExportFlags, { io: { stdout }, json }: Screen): Promise<void> {
  if (json)
    throw usageError(
      '--json requires --out, because the JSON report and the export cannot both go to stdout',
      'pass --out FILE',
    )
  if (stdout.isTTY === true && options.reveal !== true)
    throw refused(
      'refusing to print secrets to a terminal',
      'pass --out FILE, pipe the output, or pass --reveal to print the secrets anyway',
    )
  if ('fd' in stdout && typeof stdout.fd === 'number') await protectRedirection(stdout.fd, options)
}

/** Reports omitted entries and folders that could not be listed. Returns whether the export succeeded. */
function reportGaps({ leftOut, unseenFolders }: Export, screen: Screen, isOneProject: boolean): boolean {
  for (const one of leftOut) {
    const owner = one.project === undefined ? '' : ` in project ${one.project}`
    screen.fail(`${one.kind} ${visible(one.id)}${owner} was not exported: ${one.reason}`, one.hint, 'export-incomplete')
  }
  if (unseenFolders.length === 0) return leftOut.length === 0
  const message = `the export may be incomplete: your token has limited access to ${unseenFolders.join(' and ')}, so entries that exist only in Vault may be missing`
  // When exporting a single project, only warn. Project members cannot list the folders that all projects share, so an
  // error here would make every export by a member fail.
  if (isOneProject) screen.warn(message, 'to export an undeclared entry, specify its id', 'export-partial-view')
  else screen.fail(message, 'limit the export with --project, or specify the ids to export', 'export-incomplete')
  return isOneProject && leftOut.length === 0
}

function countsOf({ exported }: Export, format: ExportFormat): string {
  const envVars = exported.filter(({ kind }) => kind === 'env').length
  const entries = ['connection', 'variable']
    .filter((kind) => format === 'dotenv' || format === `${kind}s`)
    .map((kind) => plural(exported.filter((one) => one.kind === kind).length, kind))
    .join(' and ')
  return envVars === 0 ? entries : `${plural(envVars, 'environment variable')}, ${entries}`
}

function summary(result: Export, format: ExportFormat, out: string | undefined, isOk: boolean): string {
  const where = out === undefined ? '.' : ` to ${out}, in plaintext.`
  return `Exported ${countsOf(result, format)}${where}${isOk ? '' : ' The export is incomplete.'}`
}
