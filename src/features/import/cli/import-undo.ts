/**
 * `plenum import SOURCE --undo`: puts back what `--finish` removed, and deletes its undo record. `--list` shows all
 * records, `--forget` deletes one without putting anything back. No secret value is shown.
 */
import type { UndoListed, UndoState } from '../../../sources/clean-up/index.ts'
import { openImportHub, requireImported } from '../import-hub.ts'
import type { ImportOptions, ImportSource } from '../options.ts'
import { forgetCleanUp, listCleanUps, undoCleanUp } from '../undo.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { confirmOrFail } from '../../../terminal/confirm.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { extentOf } from './finish-output.ts'
import { table } from '../../../base/text/table.ts'
import { plural } from '../../../base/text/plural.ts'

export async function undoCommand(
  source: ImportSource,
  options: ImportOptions,
  screen: Screen,
  paths: readonly string[],
): Promise<number> {
  const current = requireImported(openImportHub(options, screen, []), 'undo')
  return interruptible(async (signal) => {
    const run: Run = { hub: current, source, paths, options, screen, signal }
    if (options.list === true)
      return tellRecords(await listCleanUps(current, { port: options.port, observer: screen, signal }), screen)
    return options.forget === undefined ? undo(run) : forget(run, options.forget)
  })
}

interface Run {
  readonly hub: OpenHub
  readonly source: ImportSource
  readonly paths: readonly string[]
  readonly options: ImportOptions
  readonly screen: Screen
  readonly signal: AbortSignal
}

const STATES: Readonly<Record<UndoState, string>> = {
  prepared: 'ended in the middle',
  done: 'can be put back',
  undone: 'was put back',
}

function tellRecords(listed: readonly UndoListed[], screen: Screen): number {
  if (listed.length === 0) screen.say('there is no record of a clean-up')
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
      const whose = database === undefined ? {} : { database: database.label }
      return { id, createdAt: new Date(createdAt).toISOString(), source, rows: changed, ...whose, files, state }
    }),
  })
  return 0
}

/** `2026-11-28 09:45Z` */
function dateOf(time: number): string {
  return new Date(time)
    .toISOString()
    .replace('T', ' ')
    .replace(/:\d\d\.\d+Z$/, 'Z')
}

async function undo({ hub, source, paths, options, screen, signal }: Run): Promise<number> {
  const approve = maySay(options, screen)
  const outcome = await undoCleanUp(hub, {
    source,
    paths,
    options,
    observer: screen,
    signal,
    approve: (index) => approve(`put back what ${index.id} removed (${extentOf(index)})`),
  })
  if (outcome === undefined) return options.dryRun === true ? 0 : 1
  for (const { shown: file, names } of outcome.files) screen.say(`put back in ${file}: ${names.join(', ')}`)
  if (outcome.rows.length > 0) screen.say(`put back ${plural(outcome.rows.length, 'row')} of the database`)
  for (const { where, text } of outcome.left) screen.insist(`x ${where}: ${text}`)
  if (outcome.left.length > 0)
    screen.insist(
      'The record is kept. Revert the later edits at these places and run --undo again, or print a value with `plenum show ID --reveal FIELD`.',
    )
  screen.document(outcome)
  return outcome.left.length === 0 ? 0 : 1
}

/** Asks, except in a dry run, which only says what would be done. */
function maySay(options: ImportOptions, screen: Screen): (what: string) => Promise<boolean> {
  return async (what) => {
    if (options.dryRun !== true && (await confirmOrFail(what, options, screen))) return true
    screen.say(options.dryRun === true ? `would ${what}` : 'nothing was changed')
    return false
  }
}

async function forget({ hub, options, screen, signal }: Run, id: string): Promise<number> {
  const approve = maySay(options, screen)
  const isForgotten = await forgetCleanUp(hub, id, {
    port: options.port,
    observer: screen,
    signal,
    isDryRun: options.dryRun === true,
    approve(one) {
      const held = one.kind === 'record' ? extentOf(one.index) : 'pieces of a record'
      return approve(`forget ${id} (${held}), so that nobody can put it back`)
    },
  })
  if (!isForgotten) return options.dryRun === true ? 0 : 1
  screen.say(`forgot ${id}`)
  screen.document({ forgotten: id })
  return 0
}
