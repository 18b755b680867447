/**
 * Rule: warns about `${NAME}` in a text. In .env and compose files the value of the variable would take its place, but
 * plenum.yaml stores the text as it is written. If that is intended, `{ literal: … }` around the text says so, wherever
 * a literal is allowed.
 */
import { isVariableName } from '../messages.ts'
import type { DraftField } from '../normalise.ts'
import type { RuleContext } from './rule.ts'

const VARIABLE = /\$\{(?<name>[A-Za-z_]\w*)(?::?[-?+][^}]*)?\}/

export function checkNotFilledIn({ draft, findings }: RuleContext): void {
  for (const field of draft.entries.flatMap(({ fields }) => fields)) {
    const name = typeof field.literal === 'string' ? VARIABLE.exec(field.literal)?.groups?.['name'] : undefined
    if (name === undefined) continue
    const text = '${…} is not replaced here: this text is stored as it is written'
    findings.warning({ path: field.path, on: 'value' }, { code: 'hub-reference', text, hint: hintFor(field, name) })
  }
}

/** The hint shows the name only when it is in capitals: anything else may be a piece of a secret value. */
function hintFor({ name: field, literal }: DraftField, name: string): string | undefined {
  if (field === 'conn_type') return undefined
  const reference = `{ env: ${isVariableName(name) ? name : '…'} }`
  const isWhole = typeof literal === 'string' && literal.replace(VARIABLE, '') === ''
  return isWhole ? `write ${reference}` : `make the whole text a variable, and write ${reference.replace(name, '…')}`
}
