/** `plenum export`: checks the destination, writes the export, and names what is not in it. */
import { wrongCall } from '../../../base/findings/failure.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { plural } from '../../../base/text/plural.ts'
import { titleOf } from '../../../core/entries/entry.ts'
import { openHub } from '../../../core/runtime/open-hub.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { checkFile, protectRedirection, refused, writeExport } from '../destination.ts'
import { type Export, exportEntries } from '../export.ts'
import type { ExportFormat } from '../formats.ts'
import type { ExportFlags } from './options.ts'

export async function exportCommand(
  options: ExportFlags,
  screen: Screen,
  format: ExportFormat,
  ids: readonly string[],
): Promise<number> {
  const { project, quoting } = options
  const out = options.out === '-' ? undefined : options.out
  if (quoting !== undefined && format !== 'dotenv') throw wrongCall('--quoting is only for dotenv', 'leave it out')
  if (out === '') throw wrongCall('--out is empty', 'name a file')
  const hub = openHub(options, screen, 'unchecked')
  if (out === undefined) checkStdout(options, screen)
  else checkFile(out, options)
  const result = await interruptible((signal) =>
    exportEntries(hub, { format, quoting, project, ids, observer: screen, signal }),
  )
  const { text, ...report } = result
  const isOk = reportGaps(result, screen, project !== undefined)
  const isComplete = isOk && result.unseenFolders.length === 0
  // An export in which everything failed must not replace a good one.
  const isWritten = isOk || result.exported.length > 0
  if (isWritten && out !== undefined) writeExport(out, text, options)
  else if (isWritten) {
    const clear = text.reveal()
    screen.verbatim(screen.io.stdout.isTTY === true ? clear.split('\n').map(visible).join('\n') : clear)
  }
  screen.say(isWritten ? summary(result, format, out, isOk) : 'Nothing was exported.')
  if (isWritten && out !== undefined && format !== 'dotenv' && !/\.json$/i.test(out))
    screen.warn("Airflow's import needs a file name that ends in .json")
  if (result.serviceSecrets > 0)
    screen.say(`Not included: ${plural(result.serviceSecrets, 'service secret')}. Use \`plenum env\` for those.`)
  screen.document({ format, file: isWritten ? out : undefined, complete: isComplete, ...report })
  return isOk ? 0 : 1
}

function checkStdout(options: ExportFlags, { io: { stdout }, json }: Screen): void {
  if (json) throw wrongCall('--json needs --out, because it prints a report instead of the export', 'add --out FILE')
  if (stdout.isTTY === true && options.reveal !== true)
    throw refused('the output is a terminal', 'add --out FILE or use a pipe; --reveal prints the secrets here')
  if ('fd' in stdout && typeof stdout.fd === 'number') protectRedirection(stdout.fd, options)
}

/** Returns whether the export has succeeded. */
function reportGaps({ leftOut, unseenFolders }: Export, screen: Screen, isOneProject: boolean): boolean {
  for (const one of leftOut) {
    const owner = one.project === undefined ? '' : ` of ${one.project}`
    screen.fail(`${titleOf(one)}${owner} was left out: ${one.reason}`, one.hint, 'export-incomplete')
  }
  if (unseenFolders.length === 0) return leftOut.length === 0
  const message = `this login may not see all of ${unseenFolders.join(' and ')}, so entries that plenum.yaml does not declare may be missing`
  // A project's own people can never list the folders that all projects share.
  if (isOneProject) screen.warn(message, 'to export such an entry, name its id', 'export-partial-view')
  else screen.fail(message, 'narrow the export with --project or ids', 'export-incomplete')
  return isOneProject && leftOut.length === 0
}

function summary({ exported }: Export, format: ExportFormat, out: string | undefined, isOk: boolean): string {
  const counts = ['connection', 'variable']
    .filter((kind) => format === 'dotenv' || format === `${kind}s`)
    .map((kind) => plural(exported.filter((one) => one.kind === kind).length, kind))
  const where = out === undefined ? '.' : ` to ${out}, in plaintext.`
  return `Exported ${counts.join(' and ')}${where}${isOk ? '' : ' The export is incomplete.'}`
}
