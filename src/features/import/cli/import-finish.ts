/**
 * Implements `plenum import finish`, which removes imported values from their source. First shows what would
 * change, without secret values, and asks for confirmation.
 */
import { shellQuote } from '../../../airflow/index.ts'
import type { FinishOutcome, FinishPlan, UndoIndex } from '../../../sources/clean-up/index.ts'
import { cleanUp, type CleanUpEvent, type CleanUpQuestion, isCleanedUp } from '../clean-up.ts'
import type { ImportOptions, ImportSource } from '../options.ts'
import { openImport } from '../selection.ts'
import { requireImported } from '../import-hub.ts'
import { confirmOrFail } from '../../../terminal/confirm.ts'
import { extentOf, finishDocument, reportFinishPlan, reportFinishOutcome, warnIfBackendUnset } from './finish-output.ts'
import { reportSelection } from './report.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { plural } from '../../../base/text/plural.ts'
import { plenum } from '../../../base/findings/command-line.ts'
import { requireOnlyMatched } from '../only.ts'

export async function finishCommand(
  source: ImportSource,
  options: ImportOptions,
  screen: Screen,
  paths: readonly string[],
): Promise<number> {
  const flags = databaseFlagsOf(source, paths, options)
  return interruptible(async (signal) => {
    const first = await openImport(source, paths, options, screen, signal)
    reportSelection(first, options, screen)
    requireOnlyMatched(first, options)
    const current = requireImported(first.hub)
    const { plan, continued, outcome, isApproved } = await cleanUp(current, first, {
      source,
      paths,
      options,
      tell: (event) => reportCleanUpEvent(event, flags, screen),
      approve: (question) => confirmOrFail(confirmationText(question), options, screen),
      observer: screen,
      signal,
    })
    if (isApproved && plan !== undefined) return conclude(plan, continued, outcome, flags, screen)
    screen.say('nothing was changed')
    if (plan !== undefined) screen.document(finishDocument(plan, continued, undefined))
    else if (options.dryRun === true) screen.document({ dryRun: true, continued })
    return options.dryRun === true ? 0 : 1
  })
}

/**
 * Returns the options that `import undo` needs to find the same database. A database URL is omitted, because it may
 * contain a password.
 */
function databaseFlagsOf(source: ImportSource, [folder = '.']: readonly string[], options: ImportOptions): string[] {
  const { dsn, writeDsn, airflowHome, schema, processEnv = {} } = options
  const flag = (name: string, value: string | undefined) => (value === undefined ? [] : `${name} ${shellQuote(value)}`)
  return [
    flag('--folder', source === 'folder' ? folder : undefined),
    flag('--compose', options.compose),
    flag('--airflow-home', airflowHome),
    flag('--dsn', dsn === processEnv['PLENUM_IMPORT_DSN'] ? undefined : 'URL'),
    flag('--write-dsn', writeDsn === processEnv['PLENUM_IMPORT_WRITE_DSN'] ? undefined : 'URL'),
    flag('--schema', schema),
  ].flat()
}

function reportCleanUpEvent(event: CleanUpEvent, flags: readonly string[], screen: Screen): void {
  switch (event.kind) {
    case 'interrupted':
      if (event.isOwn) screen.say(`an earlier clean-up was interrupted: ${extentOf(event.index)}`)
      else warnAboutOtherCleanUp(event.index, screen)
      return
    case 'continued':
      reportFinishOutcome(event.outcome, flags, screen)
      return
    case 'planned':
      reportFinishPlan(event.plan, screen)
      warnIfBackendUnset(event.services, screen)
  }
}

/**
 * Warns that a clean-up of a different source or database was interrupted. This run cannot resume it, so the warning
 * names the command that can.
 */
function warnAboutOtherCleanUp({ id, source, database }: UndoIndex, screen: Screen): void {
  const databaseLabel = database === undefined ? '' : `, ${database.label},`
  screen.warn(
    `a clean-up of ${source}${databaseLabel} was interrupted (${id})`,
    `run ${plenum(`import finish ${source}`)} to resume it, or ${plenum(`import undo ${id}`)} to undo it`,
  )
}

function confirmationText(question: CleanUpQuestion): string {
  if (question.kind === 'continue') return `resume the clean-up ${question.id}`
  const { rows, files } = question.plan
  return [
    ...(files.length > 0 ? [`edit ${files.map((file) => file.shown).join(', ')}`] : []),
    ...(rows.length > 0 ? [`change ${plural(rows.length, 'row')} in the database`] : []),
  ].join(' and ')
}

function conclude(
  plan: FinishPlan,
  continued: readonly FinishOutcome[],
  outcome: FinishOutcome | undefined,
  flags: readonly string[],
  screen: Screen,
): number {
  if (outcome !== undefined) reportFinishOutcome(outcome, flags, screen)
  else if (continued.length === 0)
    screen.say(plan.byHand.length + plan.left.length > 0 ? 'nothing was removed' : 'nothing to clean up')
  screen.document(finishDocument(plan, continued, outcome))
  return isCleanedUp({ plan, continued, outcome, isApproved: true }) ? 0 : 1
}
