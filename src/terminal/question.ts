/**
 * Prompts the user in the terminal. Prompts go to stderr, because stdout is for data. The prompt library is loaded on
 * first use.
 */
import { type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { CommandError, usageError } from '../base/findings/failure.ts'
import { withoutFinalNewline } from '../base/text/final-newline.ts'
import type { Io } from './io.ts'
import { forTerminal } from './paint.ts'

export const NOT_SAVED = 'nothing was changed'

/**
 * Validates an answer. Returns the problem as a sentence without a final period, or undefined if the answer is valid.
 */
type Check = (answer: string) => string | undefined

/** Asks a yes/no question that defaults to no. Ctrl-C also returns false. */
export async function confirmed(question: string, io: Io): Promise<boolean> {
  return (await confirm(question, false, io)) === true
}

/** Asks a yes/no question that defaults to `initial`. @throws {CommandError} if the user cancels. */
export async function askYesNo(question: string, initial: boolean, io: Io): Promise<boolean> {
  const answer = await confirm(question, initial, io)
  if (typeof answer === 'boolean') return answer
  throw new CommandError('interrupted', 'interrupted', { hint: NOT_SAVED })
}

async function confirm(question: string, initialValue: boolean, io: Io): Promise<boolean | symbol> {
  const prompts = await import('@clack/prompts')
  return prompts.confirm({ message: forTerminal(question), initialValue, input: io.stdin, output: io.stderr })
}

/**
 * Prompts with hidden input. Repeats the prompt until the validator `complaintOf` accepts the answer.
 * @throws {CommandError} if the user cancels. The error includes `hint`.
 */
export async function askSecret(
  question: string,
  io: Io,
  { hint = 'run the command again to resume', complaintOf }: { hint?: string; complaintOf?: Check } = {},
): Promise<Sensitive<string>> {
  return sensitive(await askUntilValid(question, (asked) => ask(asked, true, io, hint), complaintOf))
}

/** Prompts for a new password twice. @throws {CommandError} if the user cancels or the passwords do not match. */
export async function askNewPassword(question: string, io: Io): Promise<Sensitive<string>> {
  const askOnce = (text: string) => askSecret(text, io, { hint: 'nothing was changed' })
  const password = await askOnce(question)
  if ((await askOnce('Confirm password')).reveal() === password.reveal()) return password
  throw usageError('the passwords do not match', 'nothing was changed')
}

/**
 * Prompts for text, and repeats the prompt until `complaintOf` accepts the answer.
 * @throws {CommandError} if the user cancels.
 */
export function askText(question: string, io: Io, complaintOf?: Check): Promise<string> {
  return askUntilValid(question, (asked) => ask(asked, false, io, NOT_SAVED), complaintOf)
}

async function askUntilValid(
  question: string,
  askOnce: (asked: string) => Promise<string>,
  complaintOf?: Check,
): Promise<string> {
  let complaint: string | undefined
  for (;;) {
    const answer = await askOnce(complaint === undefined ? question : `${complaint}. ${question}`)
    complaint = complaintOf?.(answer)
    if (complaint === undefined) return answer
  }
}

async function ask(question: string, isSecret: boolean, io: Io, hint: string): Promise<string> {
  const { prompt } = await import('./prompt.ts')
  const answer = await prompt(forTerminal(question), isSecret, io)
  if (answer === undefined) throw new CommandError('interrupted', 'interrupted', { hint })
  return withoutFinalNewline(answer)
}
