import { Draft } from './draft.ts'
import { NotWirable, suggestedText } from './step.ts'

export type Files = Readonly<Record<string, string>>

/** Runs `edit` on a draft of the files. Returns the changed files, or the first command of the refusal. */
export function outcomeOf(files: Files, edit: (draft: Draft) => void): { result: Files | string; draft: Draft } {
  const draft = new Draft(
    (path) => files[path],
    (path) => path,
    '.env',
  )
  const refusal = draft.refusalOf('wiring', () => edit(draft))
  if (refusal === undefined) return { result: Object.fromEntries(draft.snapshot()), draft }
  return { result: refusal instanceof NotWirable ? suggestedText(refusal.commands[0] ?? '') : refusal.message, draft }
}
