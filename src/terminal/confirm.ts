/** Asks before a command changes something, or requires `--yes` where nobody can be asked. */
import { CommandError } from '../base/findings/failure.ts'
import { confirmed } from './question.ts'
import type { Screen } from './screen.ts'

export interface Confirmation {
  readonly question: string
  /** How the error begins. Default: `this needs`, which continues with `a yes`. */
  readonly refusal?: string
}

/**
 * A string is an action such as `remove variable region`, from which both texts are made.
 * @throws {CommandError} if there is no terminal and `--yes` was not given.
 */
export async function confirmOrFail(
  what: string | Confirmation,
  { yes = false }: { readonly yes?: boolean | undefined },
  screen: Screen,
): Promise<boolean> {
  if (yes) return true
  const { question, refusal = 'this needs' } = typeof what === 'string' ? confirmationOf(what) : what
  if (screen.interactive) return confirmed(question, screen.io)
  throw new CommandError('apply-unconfirmed', `${refusal} a yes, and there is nobody to ask`, {
    hint: 'add --yes',
    status: 2,
  })
}

function confirmationOf(action: string): Confirmation {
  return { question: `${action.charAt(0).toUpperCase()}${action.slice(1)}?`, refusal: `to ${action} needs` }
}
