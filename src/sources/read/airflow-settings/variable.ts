/** Reads one entry of `variables` in `airflow_settings.yaml`. Like the Astro CLI, it skips an entry without a value. */
import { storedVariable } from '../../../airflow/index.ts'
import { sensitive } from '../../../base/sensitive/index.ts'
import type { Finding, FoundEntry } from '../found.ts'
import { type Entry, fieldText, originOf, problem } from './entry.ts'

export function readVariable(entry: Entry, findings: Finding[]): FoundEntry | undefined {
  const name = fieldText(entry, 'variable_name')
  const value = fieldText(entry, 'variable_value')
  const refuse = (
    id: string | undefined,
    text: string,
    hint: string,
    severity: Finding['severity'] = 'error',
  ): undefined => {
    findings.push(problem(entry, { severity, code: 'import-bad-variable', id, text, hint }))
  }
  if (name === undefined) return refuse(undefined, 'variable_name must be a string', NAME_HINT)
  if (name.text === '')
    return refuse(undefined, 'the variable has no variable_name, so the Astro CLI skips it', NAME_HINT)
  if (value === undefined) {
    const text = 'variable_value is a list or mapping, which makes the Astro CLI reject the file'
    return refuse(name.text, text, 'write the value as a quoted JSON string')
  }
  if (value.text === '') {
    return refuse(
      name.text,
      'the variable has no variable_value, so the Astro CLI skips it',
      'set variable_value, or remove the variable',
      'warning',
    )
  }
  if (value.text.includes('\0'))
    return refuse(name.text, 'variable_value contains a NUL byte', 'remove the NUL byte from the file')
  const description = fieldText(entry, 'variable_description')?.text
  return {
    kind: 'variable',
    id: name.text,
    data: storedVariable(sensitive(value.text)),
    description: description === '' ? undefined : description,
    team: undefined,
    origin: originOf(entry),
    notes: [...name.notes, ...value.notes],
  }
}

const NAME_HINT = 'set variable_name, or remove the variable'
