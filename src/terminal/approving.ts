/** Shows the steps of a change and asks for approval. */
import type { Right } from '../hub/index.ts'
import { CommandError } from '../base/findings/failure.ts'
import type { AccessOptions } from '../core/runtime/steps.ts'
import type { GlobalOptions } from './globals.ts'
import { confirmed } from './question.ts'
import type { Screen } from './screen.ts'

export interface AccessCommandOptions extends GlobalOptions {
  /** Only `add` and `change` have it. */
  readonly right: Right
  readonly project?: readonly string[]
  readonly allProjects?: boolean
  readonly group?: boolean
  readonly oidcMount?: string
  readonly url?: string
  readonly valid?: number
  readonly yes?: boolean
}

export function approving(
  { yes = false, environment }: Pick<AccessCommandOptions, 'yes' | 'environment'>,
  screen: Screen,
): AccessOptions['approve'] {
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
