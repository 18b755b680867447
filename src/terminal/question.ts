/**
 * Asks the person at the terminal. Questions go to stderr, because stdout is for data. The library for them is only
 * loaded when one is asked.
 */
import { type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { CommandError } from '../base/findings/failure.ts'

/** False if the answer is no, and also for Ctrl-C. */
export async function confirmed(question: string): Promise<boolean> {
  const { confirm } = await import('@clack/prompts')
  return (await confirm({ message: question, initialValue: false, output: process.stderr })) === true
}

/** Asks without showing what is typed. @throws {CommandError} if the person cancels. */
export async function askSecret(question: string): Promise<Sensitive<string>> {
  const { isCancel, password } = await import('@clack/prompts')
  const answer = await password({ message: question, output: process.stderr })
  if (isCancel(answer))
    throw new CommandError('interrupted', 'interrupted', { hint: 'run it again: it goes on where it stopped' })
  return sensitive(answer)
}

/** `complaintOf` says what is wrong with an answer, which can then be corrected. @throws {CommandError} if the person cancels. */
export async function askText(question: string, complaintOf?: (answer: string) => string | undefined): Promise<string> {
  const { isCancel, text } = await import('@clack/prompts')
  const answer = await text({
    message: question,
    validate: (typed = '') => complaintOf?.(typed),
    output: process.stderr,
  })
  if (isCancel(answer)) throw new CommandError('interrupted', 'interrupted', { hint: 'nothing was changed' })
  return answer
}
