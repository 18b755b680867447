/** Removes variables from an env file, in the syntax of compose or of python-dotenv. Pure. */
import { NotEditable } from '../../../../hub/index.ts'
import { linesOf } from '../../../../sources/clean-up/text-edit.ts'
import { parseEnvTemplates } from '../../../../sources/read/compose/env-file.ts'

/** Removes every assignment, so that no earlier one takes effect. @throws {NotEditable} */
export function withoutVariables(text: string, isGone: (name: string) => boolean): string {
  const { values } = parseEnvTemplates(text)
  const spans = [...values].flatMap(([name, span]) => (isGone(name) ? span : []))
  if (spans.length === 0) return text
  const gone = new Set(
    spans.flatMap(({ line, lastLine }) => Array.from({ length: lastLine - line + 1 }, (_, at) => line + at)),
  )
  const bom = text.startsWith('\uFEFF') && gone.has(1) ? '\uFEFF' : ''
  const rest =
    bom +
    linesOf(text)
      .filter((_, index) => !gone.has(index + 1))
      .join('')
  const after = parseEnvTemplates(rest).values
  const changed = [...values].find(
    ([name, { value }]) => !isGone(name) && after.get(name)?.value.reveal() !== value.reveal(),
  )
  if (changed !== undefined) throw new NotEditable(`the edit would change ${changed[0]}`)
  return withoutVariables(rest, isGone)
}
