/** Checks the values that a user enters for an entry before they are written. Pure. */
import { dropsFernetKey } from '../../airflow/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { problemsOfFields, textOf, type ValueProblem } from '../../hub/index.ts'
import { FERNET_KEY_WARNINGS } from '../../hub/value-problems.ts'
import { differences, UNREAD, type Values } from './content.ts'
import type { Entry } from './entry.ts'

/** Returns warnings about the changed fields. @throws {CommandError} if a value is invalid */
export function checkValues(entry: Entry, before: Values, after: Values): string[] {
  const problems = problemsOfChange(entry, before, after)
  const error = problems.find(({ severity }) => severity === 'error')
  if (error !== undefined) throw new CommandError('entry-value', error.text, { hint: error.hint })
  return problems.map(noteOf)
}

/** Like `checkValues`, but returns errors as warnings, so that any older version can be restored. */
export function valueWarnings(entry: Entry, before: Values, after: Values): string[] {
  return problemsOfChange(entry, before, after).map(noteOf)
}

export function fernetKeyWarnings({ declared }: Entry, before: Values, after: Values): string[] {
  const [old, next] = [before.get('value'), after.get('value')]
  if (declared?.isFernetKey !== true || old === undefined || next === undefined || next === UNREAD) return []
  if (old !== UNREAD && !dropsFernetKey(textOf(old), textOf(next))) return []
  return [...FERNET_KEY_WARNINGS]
}

/** Returns a warning for each `prompt` field that has no value yet. `name` is the entry's name on the command line. */
export function unansweredWarnings({ declared }: Entry, name: string, after: Values): string[] {
  const isSet = (field: string) => [...after.keys()].some((one) => `${one}.`.startsWith(`${field}.`))
  return [...(declared?.fields ?? [])]
    .filter(([field, { kind }]) => kind === 'prompt' && !isSet(field))
    .map(([field]) => `${visible(field)} has no value yet: set it with \`plenum set ${name} ${visible(field)}\``)
}

function problemsOfChange(entry: Entry, before: Values, after: Values): ValueProblem[] {
  const known = new Map([...after].map(([name, value]) => [name, value === UNREAD ? undefined : value]))
  return problemsOfFields(entry.declared ?? entry, known, [...differences(before, after).keys()])
}

function noteOf({ text, hint }: ValueProblem): string {
  return `${text}; ${hint}`
}
