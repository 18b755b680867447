/** Asks for confirmation before a command makes changes, or requires `--yes` when not running in a terminal. */
import { CommandError } from '../base/findings/failure.ts'
import { confirmed } from './question.ts'
import type { Screen } from './screen.ts'

export interface Confirmation {
  readonly question: string
  /** Set if the text above the question already names the environment and the address. */
  readonly isPlaceShown?: boolean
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
  const { question, isPlaceShown = false } = typeof what === 'string' ? { question: questionOf(what) } : what
  if (screen.interactive) return confirmed(isPlaceShown ? question : withPlace(question, screen), screen.io)
  const message = typeof what === 'string' ? `confirmation required to ${what}` : 'confirmation required'
  throw new CommandError('apply-unconfirmed', message, {
    hint: 'pass --yes when not running in a terminal',
    status: 2,
  })
}

/** Adds the environment and the Vault's address to a question that lacks them. */
export function withPlace(question: string, screen: Screen): string {
  const { environment, address } = screen.connection() ?? {}
  if (address === undefined || question.includes(`${environment} at `)) return question
  const start = question.replace(/\?$/, '')
  return start.endsWith(` in ${environment}`) ? `${start} at ${address}?` : `${start} (${environment} at ${address})?`
}

function questionOf(action: string): string {
  return `${action.charAt(0).toUpperCase()}${action.slice(1)}?`
}
