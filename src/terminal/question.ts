/**
 * Asks the person at the terminal. Questions go to stderr, because stdout is for data. The library for them is only
 * loaded when one is asked.
 */
import { type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { CommandError } from '../base/findings/failure.ts'
import type { Io } from './io.ts'

/** False if the answer is no, and also for Ctrl-C. */
export async function confirmed(question: string, io: Io): Promise<boolean> {
  const { confirm } = await import('@clack/prompts')
  return (await confirm({ message: question, initialValue: false, input: io.stdin, output: io.stderr })) === true
}

/** Asks without showing what is typed. @throws {CommandError} if the person cancels. */
export async function askSecret(question: string, io: Io): Promise<Sensitive<string>> {
  const { isCancel, password } = await import('@clack/prompts')
  const answer = await password({ message: question, input: io.stdin, output: io.stderr })
  if (isCancel(answer))
    throw new CommandError('interrupted', 'interrupted', { hint: 'run it again: it goes on where it stopped' })
  return sensitive(answer)
}

/** `complaintOf` says what is wrong with an answer, which can then be corrected. @throws {CommandError} if the person cancels. */
export async function askText(
  question: string,
  io: Io,
  complaintOf?: (answer: string) => string | undefined,
): Promise<string> {
  const { isCancel, text } = await import('@clack/prompts')
  const answer = await text({
    message: question,
    validate: (typed = '') => complaintOf?.(typed),
    input: io.stdin,
    output: io.stderr,
  })
  if (isCancel(answer)) throw new CommandError('interrupted', 'interrupted', { hint: 'nothing was changed' })
  return answer
}
