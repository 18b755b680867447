/** Implements the read-only commands `plenum list` and `show`. */
import type { EntryOptions } from '../../../core/entries/find.ts'
import { listEntries } from '../list.ts'
import { revealField, showEntry } from '../show.ts'
import { type OpenHub, openHub } from '../../../core/runtime/open-hub.ts'
import { namePrefix } from '../../../hub/index.ts'
import { declareHint } from '../../../hub/external.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { entryText, listText } from './output.ts'
import type { GlobalOptions } from '../../../terminal/globals.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { ListFlags, ShowFlags } from './options.ts'

export async function list(options: ListFlags, screen: Screen, find: string | undefined): Promise<number> {
  const entries = await runReadOnly(options, screen, (hub, how) => listEntries(hub, { ...options, ...how, find }))
  if (entries.length === 0) screen.say(`no matching entries in ${options.environment}`)
  else screen.print(listText(entries, Date.now(), screen.paint))
  if (entries.some(({ awaitsDeclaration }) => awaitsDeclaration)) screen.say(declareHint())
  screen.document({ entries })
  return 0
}

export async function show(options: ShowFlags, screen: Screen, name: string): Promise<number> {
  const { reveal: field } = options
  if (field === undefined) {
    const { entry, prefix } = await runReadOnly(options, screen, async (hub, how) => ({
      entry: await showEntry(hub, name, how),
      prefix: namePrefix(hub.hub),
    }))
    screen.print(entryText(entry, prefix, Date.now(), screen.paint))
    if (entry.awaitsDeclaration) screen.say(declareHint())
    screen.document(entry)
    return 0
  }
  const value = (await runReadOnly(options, screen, (hub, how) => revealField(hub, name, field, how))).reveal()
  screen.verbatim(screen.io.stdout.isTTY === true ? value.split('\n').map(visible).join('\n') : value)
  screen.document({ field, value })
  return 0
}

function runReadOnly<T>(
  options: GlobalOptions,
  screen: Screen,
  work: (hub: OpenHub, how: EntryOptions) => Promise<T>,
): Promise<T> {
  const hub = openHub(options, screen, 'unchecked')
  return interruptible((signal) => work(hub, { observer: screen, signal }))
}
