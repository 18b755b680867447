/** Shows the steps of a change and asks for approval. */
import { CommandError } from '../base/findings/failure.ts'
import type { AccessOptions } from '../core/runtime/steps.ts'
import type { Flags } from './globals.ts'
import { confirmed } from './question.ts'
import type { Screen } from './screen.ts'
import type { YES } from './shared-options.ts'

export function approving({ yes = false, environment }: Flags<typeof YES>, screen: Screen): AccessOptions['approve'] {
  return async (steps, address) => {
    const text = [`in environment ${environment} at ${address}:`, ...steps].join('\n  ')
    if (yes) {
      screen.say(text)
      return true
    }
    screen.insist(text)
    if (screen.interactive) return confirmed('Do this?', screen.io)
    throw new CommandError('apply-unconfirmed', 'this needs a yes, and there is nobody to ask', {
      hint: 'add --yes',
      status: 2,
    })
  }
}
