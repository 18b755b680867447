/** The dialogue in which a user enters the target's own hosts and secrets. */
import { sensitive, visible } from '../../../base/sensitive/index.ts'
import { append } from '../../../base/collections/groups.ts'
import { titleOf } from '../../../core/entries/entry.ts'
import { askSecret, askText, askYesNo, NOT_SAVED } from '../../../terminal/question.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { TargetPrompts } from '../reused-values.ts'
import type { PromoteFlags } from './options.ts'

const MAX_LISTED = 20

export function targetPrompts({ from, to, all = false }: PromoteFlags, screen: Screen): TargetPrompts {
  return {
    offer(fields) {
      const byEntry = new Map<string, string[]>()
      for (const one of fields)
        append(byEntry, titleOf(one), visible(one.field) + (one.isLoopback ? ' (loopback)' : ''))
      const listed = [...byEntry].slice(0, all ? undefined : MAX_LISTED)
      screen.say(`These values would be the same in ${from} and ${to}:`)
      for (const [title, names] of listed) screen.say(`  ${title}: ${names.join(', ')}`)
      if (listed.length < byEntry.size)
        screen.say(`  and ${byEntry.size - listed.length} more (pass --all to list them)`)
      return askYesNo(`Enter separate hosts and secrets for ${to}?`, true, screen.io)
    },
    async ask(one) {
      const ifEmpty = one.isRequired ? 'hold the entry back' : `copy from ${from}`
      const question = `${visible(one.field)} of ${titleOf(one)} in ${to} (leave empty to ${ifEmpty})`
      if (one.isSecret) return askSecret(question, screen.io, { hint: NOT_SAVED })
      return sensitive((await askText(question, screen.io)).trim())
    },
  }
}
