/**
 * Reports `${NAME}` in a string. Unlike .env and Compose files, plenum.yaml does not expand variables. Wherever a
 * literal is allowed, wrapping the string in `{ literal: … }` allows it.
 */
import { isVariableName } from '../messages.ts'
import type { DraftField } from '../normalise.ts'
import type { RuleContext } from './rule.ts'

const VARIABLE = /\$\{(?<name>[A-Za-z_]\w*)(?::?[-?+][^}]*)?\}/

export function checkUnexpandedVariables({ draft, findings }: RuleContext): void {
  for (const field of draft.entries.flatMap(({ fields }) => fields)) {
    const name = typeof field.literal === 'string' ? VARIABLE.exec(field.literal)?.groups?.['name'] : undefined
    if (name === undefined) continue
    const text = '${…} is not expanded in plenum.yaml, so this string would be stored exactly as written'
    findings.warning({ path: field.path, on: 'value' }, { code: 'hub-reference', text, hint: hintFor(field, name) })
  }
}

/**
 * Builds the hint for a string that contains `${NAME}`. The hint shows NAME only if it is upper-case. Any other text in
 * the braces may be part of a secret.
 */
function hintFor({ name: field, literal }: DraftField, name: string): string | undefined {
  if (field === 'conn_type') return undefined
  const reference = `{ env: ${isVariableName(name) ? name : '…'} }`
  const isWhole = typeof literal === 'string' && literal.replace(VARIABLE, '') === ''
  return isWhole
    ? `use ${reference} instead`
    : `put the whole string in an environment variable and use ${reference.replace(name, '…')}`
}
