/**
 * Prompts for all `prompt` values, one at a time, before the first write. Cancelling therefore changes nothing, and no
 * prompt interrupts the progress bar.
 *
 * The plan determines which values are needed: all values of a new entry, and the values that an update adds. A value
 * that can be recovered is not asked for.
 */
import { isRefused } from '../../hub/value-problems.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { type DeclaredEntry, problemsOfResolved, type ResolvedEntry, type ValueProblem } from '../../hub/index.ts'
import type { Address, Change, Recovery } from '../plan/index.ts'
import type { Json, Sensitive } from '../../base/sensitive/index.ts'
import { ApplyError } from './errors.ts'

type Values = ReadonlyMap<string, Sensitive<Json>>

export interface PromptOptions {
  /** Reads the values that a change recovers. If unset, such a change fails. */
  readonly recover?: ((entry: DeclaredEntry, recovery: Recovery) => Promise<Values>) | undefined
  /**
   * Asks the user for a value. Called before the first write, one question at a time. If unset, entries that need a
   * `prompt` value fail.
   */
  readonly prompt?: ((question: string) => Promise<Sensitive<string>>) | undefined
  /**
   * Called for an answer that looks malformed but may still work. An answer that is certainly invalid fails the entry's
   * change instead.
   */
  readonly onSuspectValue?: ((entry: DeclaredEntry, problem: ValueProblem) => void) | undefined
}

/** The entered and recovered values of one entry, or the error that prevented getting them. */
export type Answers =
  { readonly kind: 'answers'; readonly byField: Values } | { readonly kind: 'failed'; readonly error: unknown }

export const NO_QUESTIONS: Answers = { kind: 'answers', byField: new Map() }

/** @throws {CommandError} if the user cancels. */
export async function askForAnswers(
  changes: readonly Change[],
  resolved: ReadonlyMap<Address, ResolvedEntry>,
  options: PromptOptions,
  signal: AbortSignal | undefined,
): Promise<ReadonlyMap<Address, Answers>> {
  const answers = new Map<Address, Answers>()
  for (const change of changes) {
    const entry = resolved.get(change.address)
    if (entry === undefined || signal?.aborted === true) continue
    const questions = questionsOf(change, entry)
    if (questions.length > 0 || change.recovery !== undefined)
      answers.set(change.address, await ask(entry, questions, change.recovery, options))
  }
  return answers
}

interface Question {
  readonly field: string
  readonly text: string
}

function questionsOf(change: Change, resolved: ResolvedEntry): Question[] {
  if (change.place !== undefined) return []
  if (change.action !== 'create' && change.action !== 'update') return []
  const added = new Set(change.fields.filter((one) => one.change === 'added').map(({ field }) => field))
  return [...resolved.fields].flatMap(([field, how]): Question[] => {
    if (how.kind !== 'keep' || how.make.kind !== 'prompt') return []
    return change.action === 'create' || added.has(field) ? [{ field, text: how.make.question }] : []
  })
}

async function ask(
  resolved: ResolvedEntry,
  questions: readonly Question[],
  recovery: Recovery | undefined,
  { prompt, recover, onSuspectValue }: PromptOptions,
): Promise<Answers> {
  const byField = new Map<string, Sensitive<string>>()
  try {
    const recovered: Values | undefined = recovery === undefined ? new Map() : await recover?.(resolved.entry, recovery)
    if (recovered === undefined) throw new TypeError('the plan recovers values, but the `recover` option is missing')
    for (const { field, text } of questions) {
      if (recovered.has(field)) continue
      if (prompt === undefined) {
        throw new ApplyError(
          'apply-no-prompt',
          `${field} must be entered at a prompt, but Plenum cannot prompt in this session`,
        )
      }
      const answer = await prompt(text)
      if (answer.reveal() === '')
        throw new ApplyError('apply-empty-answer', `the value entered for ${field} must not be empty`)
      byField.set(field, answer)
    }
    for (const problem of problemsOfResolved(resolved, byField)) {
      if (isRefused(problem)) throw new CommandError('entry-value', problem.text, { hint: problem.hint })
      onSuspectValue?.(resolved.entry, problem)
    }
    return { kind: 'answers', byField: new Map([...recovered, ...byField]) }
  } catch (error) {
    if (error instanceof CommandError && error.code === 'interrupted') throw error
    return { kind: 'failed', error }
  }
}
