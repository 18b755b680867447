/**
 * Asks the user for all `prompt` values before the first write, one after another. So a user who cancels has changed
 * nothing, and no question appears between the lines of a progress bar.
 *
 * The plan says which values are needed: all those of a new entry, and those that an update adds.
 */
import type { ResolvedEntry } from '../../hub/index.ts'
import type { Address, Change } from '../plan/index.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { ApplyError } from './errors.ts'

export type Prompt = (question: string) => Promise<Sensitive<string>>

/** The answers for one entry, or why there are none. */
export type Answers =
  | { readonly kind: 'answers'; readonly byField: ReadonlyMap<string, Sensitive<string>> }
  | { readonly kind: 'failed'; readonly error: unknown }

export const NO_QUESTIONS: Answers = { kind: 'answers', byField: new Map() }

export async function askForAnswers(
  changes: readonly Change[],
  resolved: ReadonlyMap<Address, ResolvedEntry>,
  prompt: Prompt | undefined,
  signal: AbortSignal | undefined,
): Promise<ReadonlyMap<Address, Answers>> {
  const answers = new Map<Address, Answers>()
  for (const change of changes) {
    const questions = questionsOf(change, resolved.get(change.address))
    if (questions.length === 0 || signal?.aborted === true) continue
    answers.set(change.address, await ask(questions, prompt))
  }
  return answers
}

interface Question {
  readonly field: string
  readonly text: string
}

function questionsOf(change: Change, resolved: ResolvedEntry | undefined): Question[] {
  if (change.place !== undefined) return []
  if (resolved === undefined || (change.action !== 'create' && change.action !== 'update')) return []
  const added = new Set(change.fields.filter((one) => one.change === 'added').map(({ field }) => field))
  return [...resolved.fields].flatMap(([field, how]): Question[] => {
    if (how.kind !== 'keep' || how.make.kind !== 'prompt') return []
    return change.action === 'create' || added.has(field) ? [{ field, text: how.make.question }] : []
  })
}

async function ask(questions: readonly Question[], prompt: Prompt | undefined): Promise<Answers> {
  const byField = new Map<string, Sensitive<string>>()
  try {
    for (const { field, text } of questions) {
      if (prompt === undefined) {
        throw new ApplyError('apply-no-prompt', `${field} has to be entered by hand, but Plenum cannot ask for it here`)
      }
      const answer = await prompt(text)
      if (answer.reveal() === '')
        throw new ApplyError('apply-empty-answer', `the answer for ${field} is empty: it needs a value`)
      byField.set(field, answer)
    }
    return { kind: 'answers', byField }
  } catch (error) {
    return { kind: 'failed', error }
  }
}
