/**
 * Implements `plenum import undo`, which restores what `import finish` removed, and its subcommands `list` and
 * `forget`. No secret values are shown.
 */
import type { UndoListed, UndoState } from '../../../sources/clean-up/index.ts'
import { openImportHub, requireImported } from '../import-hub.ts'
import type { ImportSource, SourceOptions } from '../options.ts'
import { forgetCleanUp, listCleanUps, undoCleanUp } from '../undo.ts'
import type { HubOptions, OpenHub } from '../../../core/runtime/open-hub.ts'
import { confirmOrFail } from '../../../terminal/confirm.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import { type Screen, withMessage } from '../../../terminal/screen.ts'
import { extentOf } from './finish-output.ts'
import { table } from '../../../base/text/table.ts'
import { plural } from '../../../base/text/plural.ts'
import { plenum } from '../../../base/findings/command-line.ts'

type RecordFlags = HubOptions & Pick<SourceOptions, 'port' | 'dryRun' | 'yes'>

function openImportedHub(options: RecordFlags, screen: Screen): OpenHub {
  return requireImported(openImportHub(options, screen, []))
}

export async function listCommand(options: RecordFlags, screen: Screen): Promise<number> {
  const hub = openImportedHub(options, screen)
  const listed = await interruptible((signal) => listCleanUps(hub, { port: options.port, observer: screen, signal }))
  return reportUndoRecords(listed, screen)
}

const STATES: Readonly<Record<UndoState, string>> = {
  prepared: 'interrupted',
  done: 'can be undone',
  undone: 'undone',
}

function reportUndoRecords(listed: readonly UndoListed[], screen: Screen): number {
  if (listed.length === 0) screen.say('no undo records found')
  const rows = listed.map((one) =>
    one.kind === 'incomplete'
      ? [one.id, '', '', 'nothing was changed', 'incomplete']
      : [one.index.id, dateOf(one.index.createdAt), one.index.source, extentOf(one.index), STATES[one.index.state]],
  )
  for (const line of table(rows)) screen.print(line)
  screen.document({
    records: listed.map((one) => {
      if (one.kind === 'incomplete') return { id: one.id, state: one.kind }
      const { id, createdAt, source, rows: changed, database, files, state } = one.index
      const databaseField = database === undefined ? {} : { database: database.label }
      return { id, createdAt: new Date(createdAt).toISOString(), source, rows: changed, ...databaseField, files, state }
    }),
  })
  return 0
}

/** Formats a time as `2026-11-28 09:45Z`. */
function dateOf(time: number): string {
  return new Date(time)
    .toISOString()
    .replace('T', ' ')
    .replace(/:\d\d\.\d+Z$/, 'Z')
}

export async function undoCommand(
  id: string,
  source: ImportSource,
  options: SourceOptions,
  screen: Screen,
  paths: readonly string[],
): Promise<number> {
  const hub = openImportedHub(options, screen)
  const approve = createConfirm(options, screen)
  const outcome = await interruptible((signal) =>
    undoCleanUp(hub, {
      id,
      source,
      paths,
      options,
      observer: screen,
      signal,
      approve: (index) => approve(`restore what the clean-up ${index.id} removed (${extentOf(index)})`),
    }),
  )
  if (outcome === undefined) return options.dryRun === true ? 0 : 1
  for (const { shown: file, names } of outcome.files) screen.say(`restored in ${file}: ${names.join(', ')}`)
  if (outcome.rows.length > 0) screen.say(`restored ${plural(outcome.rows.length, 'row')} in the database`)
  for (const { where, text } of outcome.left) screen.sayAlways(`x ${where}: ${text}`)
  if (outcome.left.length > 0)
    screen.sayAlways(
      `Some values were not restored, so the undo record was kept. Fix the problems above or revert any later edits, then run this command again. To restore a value manually, get it with ${plenum('show ID --reveal FIELD')}.`,
    )
  screen.document({ ...outcome, left: outcome.left.map(withMessage) })
  return outcome.left.length === 0 ? 0 : 1
}

/** Returns a function that asks for confirmation. In a dry run, the function only prints what would be done. */
function createConfirm(options: RecordFlags, screen: Screen): (what: string) => Promise<boolean> {
  return async (what) => {
    if (options.dryRun !== true && (await confirmOrFail(what, options, screen))) return true
    screen.say(options.dryRun === true ? `would ${what}` : 'nothing was changed')
    if (options.dryRun === true) screen.document({ dryRun: true, changes: [what] })
    return false
  }
}

export async function forgetCommand(id: string, options: RecordFlags, screen: Screen): Promise<number> {
  const hub = openImportedHub(options, screen)
  const approve = createConfirm(options, screen)
  const isForgotten = await interruptible((signal) =>
    forgetCleanUp(hub, id, {
      port: options.port,
      observer: screen,
      signal,
      isDryRun: options.dryRun === true,
      approve(one) {
        const held = one.kind === 'record' ? extentOf(one.index) : 'incomplete record'
        return approve(`permanently delete the undo record ${id} (${held})`)
      },
    }),
  )
  if (!isForgotten) return options.dryRun === true ? 0 : 1
  screen.say(`deleted the undo record ${id}`)
  screen.document({ forgotten: id })
  return 0
}
