/** `plenum list`, `show`, `history` and `why`: they change nothing. */
import type { EntryOptions } from '../../../core/entries/find.ts'
import { listEntries } from '../list.ts'
import { entryHistory, revealField, showEntry } from '../show.ts'
import { type OpenHub, openHub } from '../../../core/runtime/open-hub.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { entryText, historyText, listText, lookupText } from './output.ts'
import type { GlobalOptions } from '../../../terminal/globals.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { ListFlags, ShowFlags, WhyFlags } from './options.ts'

export async function list(options: ListFlags, screen: Screen, find: string | undefined): Promise<number> {
  const entries = await look(options, screen, (hub, how) => listEntries(hub, { ...options, ...how, find }))
  if (entries.length === 0) screen.say(`no such entries in ${options.environment}`)
  else screen.print(listText(entries, Date.now(), screen.paint))
  screen.document({ entries })
  return 0
}

export async function show(options: ShowFlags, screen: Screen, name: string): Promise<number> {
  const { reveal: field } = options
  if (field === undefined) {
    const entry = await look(options, screen, (hub, how) => showEntry(hub, name, how))
    screen.print(entryText(entry, Date.now(), screen.paint))
    screen.document(entry)
    return 0
  }
  const value = (await look(options, screen, (hub, how) => revealField(hub, name, field, how))).reveal()
  screen.verbatim(screen.io.stdout.isTTY === true ? value.split('\n').map(visible).join('\n') : value)
  screen.document({ field, value })
  return 0
}

export async function history(options: GlobalOptions, screen: Screen, name: string): Promise<number> {
  const versions = await look(options, screen, (hub, how) => entryHistory(hub, name, how))
  screen.print(historyText(versions, Date.now(), screen.paint))
  if (versions.every(({ writtenBy }) => writtenBy === null))
    screen.say('this server has not recorded who wrote them: see its audit log')
  else if (versions.some(({ writtenBy }) => writtenBy === null))
    screen.say('this server has not recorded who wrote the versions with "-": see its audit log')
  if (versions.some(({ writtenByEntity }) => writtenByEntity !== undefined))
    screen.say(
      'the role of an entity is in the audit log; on HashiCorp Vault, also for a token that may read identity/entity/id/*',
    )
  screen.document({ versions })
  return 0
}

export async function why(options: WhyFlags, screen: Screen, name: string): Promise<number> {
  const { explainLookUp } = await import('../why.ts')
  const found = await look(options, screen, (hub, how) =>
    // Airflow gets nothing from a stopped server, so this must not answer from a copy.
    explainLookUp(hub, name, { ...how, ifStopped: undefined, project: options.project }),
  )
  const lookUp = { ...found, mend: found.mend === null ? null : screen.calls(found.mend) }
  screen.print(screen.calls(lookupText(found, screen.paint)))
  screen.document(lookUp)
  return lookUp.outcome === 'found' && lookUp.reason === null ? 0 : 1
}

function look<T>(
  options: GlobalOptions,
  screen: Screen,
  work: (hub: OpenHub, how: EntryOptions) => Promise<T>,
): Promise<T> {
  const hub = openHub(options, screen, 'unchecked')
  return interruptible((signal) => work(hub, { observer: screen, signal, ifStopped: 'start' }))
}
