/** `plenum sync undelete`: restores entries that sync deleted from Vault. */
import { openHub } from '../../../core/runtime/open-hub.ts'
import { type FoundDeleted, passName, undeleteSynced } from '../undelete.ts'
import { confirmOrFail } from '../../../terminal/confirm.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { deletedLine } from './output.ts'
import type { UndeleteFlags } from './options.ts'
import { plural } from '../../../base/text/plural.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export async function undelete(pass: string, options: UndeleteFlags, screen: Screen): Promise<number> {
  const hub = openHub(options, screen, 'unchecked')
  const { since, port, dryRun = false } = options
  const { chosen, isDone, ...found } = await interruptible((signal) =>
    undeleteSynced(hub, {
      pass,
      since,
      port,
      isDryRun: dryRun,
      approve: (deleted) => confirmUndelete(deleted, options, screen),
      observer: screen,
      signal,
    }),
  )
  const entries = chosen.flat()
  if (isDone)
    screen.say(
      `restored ${plural(entries.length, 'entry', 'entries')} (sync keeps restored entries in Vault even if Airflow's database does not have them)`,
    )
  screen.document({
    isDone,
    entries: entries.map(({ address, version, at }) => ({ address, version, deletedAt: new Date(at).toISOString() })),
    passes: found.passes.map((one) => ({ pass: passName(one), entries: one.length })),
  })
  return isDone || dryRun || entries.length === 0 ? 0 : 1
}

async function confirmUndelete(
  { passes, chosen }: FoundDeleted,
  options: UndeleteFlags,
  screen: Screen,
): Promise<boolean> {
  const entries = chosen.flat()
  for (const { address, version } of entries) screen.print(deletedLine(address, version, screen.paint))
  for (const pass of passes.filter((one) => !chosen.includes(one))) {
    screen.say(
      `skipping ${plural(pass.length, 'entry', 'entries')} that sync deleted at ${passName(pass)} (to restore, run ${plenum(`sync undelete ${passName(pass)}`)})`,
    )
  }
  if (entries.length === 0) {
    screen.say('nothing to restore: found no entries that sync deleted')
    return false
  }
  const what = `restore ${plural(entries.length, 'entry', 'entries')} that sync deleted at ${chosen.map(passName).join(', ')}`
  if (options.dryRun !== true && (await confirmOrFail(what, options, screen))) return true
  screen.say(options.dryRun === true ? `would ${what}` : 'nothing was changed')
  return false
}
