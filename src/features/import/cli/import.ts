/**
 * Implements `plenum import SOURCE`: reads a source, shows the plan, asks for confirmation, writes to Vault and
 * plenum.yaml, and verifies the result. `import check` runs only the verification. `finish` and `undo` are in
 * `import-finish.ts` and `import-undo.ts`.
 */
import { type ImportReport } from '../../../sources/read/index.ts'
import { NOTHING_DONE } from '../../../core/apply/result.ts'
import { importEntries, checkImport } from '../import.ts'
import type { ImportOptions, ImportSource } from '../options.ts'
import { type ImportOutcome, isImported, untriedReaders } from '../outcome.ts'
import { openImport } from '../selection.ts'
import type { OpenedImport } from '../opened-import.ts'
import type { Observer, OperationEvent } from '../../../core/runtime/observer.ts'
import { requestedKubectl } from '../../../core/kubernetes/kubectl.ts'
import { warnOfUntried } from '../../../core/reconcile/verify-roles.ts'
import { shown } from '../../../core/runtime/open-hub.ts'
import { applySummary, notDoneLines, problemLines } from '../../../terminal/apply-output.ts'
import { keepHeapTight } from '../../../terminal/heap.ts'
import { readValueFile } from '../../../terminal/input.ts'
import { usageError } from '../../../base/findings/failure.ts'
import type { Sensitive } from '../../../base/sensitive/index.ts'
import { isPipe, STANDARD_INPUT } from '../unedited-files.ts'
import { readBackLines, readBackSummary, translationWarning } from './outcome.ts'
import { checkReportFile, reportSelection, writeReport } from './report.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import { showingPlans } from '../../../terminal/plan-output.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { confirmApply } from '../../../terminal/apply-report.ts'
import { plural } from '../../../base/text/plural.ts'
import { plenum } from '../../../base/findings/command-line.ts'
import { requireOnlyMatched } from '../only.ts'

const afterBackend = (): string =>
  `Airflow still reads its old backend, whose other ids were not seen. Once all are imported, remove that backend's settings, and run ${plenum('adopt')} or start Airflow with ${plenum('run')}`

export async function importCommand(
  source: ImportSource,
  given: ImportOptions,
  screen: Screen,
  paths: readonly string[],
): Promise<number> {
  const isCheck = given.check === true
  checkReportFile(given)
  keepHeapTight()
  const isPiped = source !== 'folder' && source !== 'backend' && paths.includes(STANDARD_INPUT)
  const options = { ...given, decrypt: true, ...(isPiped ? { input: await readPipe(screen) } : {}) }
  if (options.finish !== undefined)
    return (await import('./import-finish.ts')).finishCommand(source, options, screen, paths)
  return interruptible(async (signal) => {
    const opened = await openImport(source, paths, options, screen, signal)
    const report = reportSelection(opened, options, screen)
    // A dry run does not ask the backend.
    if (source !== 'backend' || options.dryRun !== true) requireOnlyMatched(opened, options)
    const run: Run = { opened, report, options, screen, signal }
    if (opened.selection.entries.length === 0) {
      if (source === 'backend') {
        if (options.dryRun === true) screen.say('to see the plan, omit --dry-run: Plenum asks before it writes')
        else screen.fail(`no entry of the backend was ${isCheck ? 'checked' : 'imported'}`)
        return conclude(run, undefined, options.dryRun)
      }
      // Fail the check if piped input has no entries: the command before the pipe probably used the wrong namespace or
      // filter. A file with no entries passes, because that is normal after `plenum import finish`.
      const isFailure = isCheck && opened.files.some(isPipe)
      if (isFailure)
        screen.fail(
          'nothing was checked: the input has no entries',
          'check the command that produces the input, for example its Kubernetes namespace',
        )
      else screen.say(isCheck ? 'nothing was checked: there are no entries to import' : 'nothing to import')
      return conclude(run, undefined, !isFailure)
    }
    const status = await (isCheck ? check(run) : runImport(run))
    if (source === 'backend' && status === 0) screen.say(afterBackend())
    return status
  })
}

async function readPipe({ io }: Screen): Promise<Sensitive<Buffer>> {
  if (io.stdin.isTTY === true) throw usageError('`-` requires piped input, but standard input is a terminal')
  const text = await interruptible((signal) => readValueFile(STANDARD_INPUT, io, signal))
  return text.map((all) => Buffer.from(`${all}\n`))
}

/** The state shared by the steps of one command, after its source has been read. */
interface Run {
  readonly opened: OpenedImport
  readonly report: ImportReport
  readonly options: ImportOptions
  readonly screen: Screen
  readonly signal: AbortSignal
}

async function check(run: Run): Promise<number> {
  const { opened, options, screen, signal } = run
  const kubectl = await requestedKubectl(opened.hub.current, options, signal)
  const outcome = await checkImport(opened, { port: options.port, kubectl, observer: screen, signal })
  const status = conclude(run, outcome)
  return untriedReaders(outcome.proof).length > 0 ? 1 : status
}

async function runImport(run: Run): Promise<number> {
  const { opened, options, screen, signal } = run
  const { overwrite, port, dryRun = false, out } = options
  const outcome = await importEntries(opened, {
    overwrite,
    port,
    dryRun,
    out,
    kubectl: await requestedKubectl(opened.hub.current, options, signal),
    approve: (plan, where) => confirmApply(where, plan, options, screen),
    observer: {
      person: screen.person,
      tell: (event) => reportImportEvent(event, showingPlans(screen, options.all === true), screen),
    },
    signal,
  })
  if (outcome !== undefined) return conclude(run, outcome)
  screen.say('nothing was changed')
  return conclude(run, undefined, dryRun)
}

function reportImportEvent(event: OperationEvent, rest: Observer, screen: Screen): void {
  if (event.kind === 'applied')
    for (const line of notDoneLines(event.applied.notDone, screen.stderrPaint)) screen.sayAlways(line)
  else if (event.kind === 'declared') screen.say(`${event.isNew ? 'wrote' : 'declared in'} ${shown(event.file)}`)
  else rest.tell(event)
}

function conclude(
  { opened, report, options, screen }: Run,
  outcome: ImportOutcome | undefined,
  isWanted = false,
): number {
  const paint = screen.stderrPaint
  if (outcome !== undefined) {
    const { applied, leftAlone, proof } = outcome
    for (const line of problemLines(leftAlone, paint.warn('!'), paint)) screen.sayAlways(line)
    for (const line of readBackLines(proof, paint)) screen.sayAlways(line)
    const translation = translationWarning(proof)
    if (translation !== undefined) screen.warn(translation)
    if (applied !== NOTHING_DONE) screen.say(applySummary(applied))
    if (proof.length > 0) screen.say(readBackSummary(proof))
    if (leftAlone.length > 0) screen.say(`${plural(leftAlone.length, 'change')} skipped: the import is incomplete`)
    if (opened.hub.current !== undefined) warnOfUntried(opened.hub.current, untriedReaders(proof), screen)
  }
  writeReport(report, outcome, options, screen)
  const { errors } = report.counts
  if (errors > 0)
    screen.fail(
      `${plural(errors, 'entry', 'entries')} in the source could not be read or failed validation`,
      'see the report for details; the other entries were processed normally',
    )
  return errors === 0 && (outcome === undefined ? isWanted : isImported(outcome)) ? 0 : 1
}
