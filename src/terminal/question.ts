/**
 * Asks the person at the terminal. Questions go to stderr, because stdout is for data. The library for them is only
 * loaded when one is asked.
 */
import { type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { CommandError, wrongCall } from '../base/findings/failure.ts'
import { withoutFinalNewline } from '../base/text/final-newline.ts'
import type { Io } from './io.ts'
import { forTerminal } from './paint.ts'

export const NOT_SAVED = 'nothing was changed'

/** Returns what is wrong with an answer, as a sentence without its full stop. */
type Check = (answer: string) => string | undefined

/** False if the answer is no, and also for Ctrl-C. Enter means no. */
export async function confirmed(question: string, io: Io): Promise<boolean> {
  return (await confirm(question, false, io)) === true
}

/** `initial` is what Enter answers. @throws {CommandError} if the person cancels. */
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
 * Asks without showing what is typed or pasted, and again as long as `complaintOf` finds something wrong.
 * @throws {CommandError} with `hint`, if the person cancels.
 */
export async function askSecret(
  question: string,
  io: Io,
  { hint = 'run it again: it goes on where it stopped', complaintOf }: { hint?: string; complaintOf?: Check } = {},
): Promise<Sensitive<string>> {
  return sensitive(await askUntilValid(question, (asked) => ask(asked, true, io, hint), complaintOf))
}

/** Asks twice. @throws {CommandError} if the person cancels, or the answers differ. */
export async function askNewPassword(question: string, io: Io): Promise<Sensitive<string>> {
  const askOnce = (text: string) => askSecret(text, io, { hint: 'nothing was changed' })
  const password = await askOnce(question)
  if ((await askOnce('Confirm password')).reveal() === password.reveal()) return password
  throw wrongCall('the two passwords differ', 'nothing was changed')
}

/** Asks again as long as `complaintOf` finds something wrong. @throws {CommandError} if the person cancels. */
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
