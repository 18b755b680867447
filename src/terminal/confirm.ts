/** Asks for confirmation before a command makes changes, or requires `--yes` when not running in a terminal. */
import { CommandError } from '../base/findings/failure.ts'
import { confirmed } from './question.ts'
import type { Screen } from './screen.ts'

export interface Confirmation {
  readonly question: string
}

/**
 * Asks for confirmation and returns the answer. `what` can be a phrase such as `remove variable region`. The phrase
 * appears in the prompt, or in the error if prompting is impossible.
 * @throws {CommandError} if not running in a terminal and `--yes` was not passed.
 */
export async function confirmOrFail(
  what: string | Confirmation,
  { yes = false }: { readonly yes?: boolean | undefined },
  screen: Screen,
): Promise<boolean> {
  if (yes) return true
  const question = typeof what === 'string' ? questionOf(what) : what.question
  if (screen.interactive) return confirmed(question, screen.io)
  const message = typeof what === 'string' ? `confirmation required to ${what}` : 'confirmation required'
  throw new CommandError('apply-unconfirmed', message, {
    hint: 'pass --yes when not running in a terminal',
    status: 2,
  })
}

function questionOf(action: string): string {
  return `${action.charAt(0).toUpperCase()}${action.slice(1)}?`
}
