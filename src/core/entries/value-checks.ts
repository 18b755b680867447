/** Checks the values that a user enters for an entry before they are written. Pure. */
import { dropsFernetKey } from '../../airflow/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { sensitive, visible } from '../../base/sensitive/index.ts'
import { envVarProblem } from '../../hub/env-var-values.ts'
import { type Hub, problemsOfFields, textOf, type ValueProblem } from '../../hub/index.ts'
import { breaksJson, FERNET_KEY_WARNINGS, isRefused, JSON_TYPOS } from '../../hub/value-problems.ts'
import { differences, UNREAD, type Value, type Values } from './content.ts'
import type { Entry } from './entry.ts'
import { typeOf } from './secrecy.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { storedEnvName } from '../../hub/env-var-entry.ts'

export interface ValueChecks {
  /** Tells which encodings the installed providers read. */
  readonly hub?: Hub
  /** Turns every error into a warning. Undefined if the command has no --allow-invalid. */
  readonly allowInvalid?: boolean | undefined
  /** Also refuses a change that leaves fields incomplete or mismatched. */
  readonly mustBeComplete?: boolean | undefined
}

/** Returns warnings about the changed fields. @throws {CommandError} if a value is invalid */
export function checkValues(entry: Entry, before: Values, after: Values, checks: ValueChecks = {}): string[] {
  const problems = problemsOfChange(entry, before, after, checks.hub)
  const error = problems.find((one) => (checks.mustBeComplete === true ? one.severity === 'error' : isRefused(one)))
  if (error !== undefined && checks.allowInvalid !== true) {
    const insist = checks.allowInvalid === false ? '\nto store the value anyway, pass --allow-invalid' : ''
    throw new CommandError('entry-value', error.text, { hint: `${error.hint}${insist}` })
  }
  return problems.map(noteOf)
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
    .map(([field]) => `${visible(field)} has no value yet: set it with ${plenum(`set ${name} ${visible(field)}`)}`)
}

function problemsOfChange(entry: Entry, before: Values, after: Values, hub: Hub | undefined): ValueProblem[] {
  const known = new Map([...after].map(([name, value]) => [name, value === UNREAD ? undefined : value]))
  if (after.get('conn_type') === UNREAD)
    known.set('conn_type', sensitive(typeOf(entry, after) || (entry.declared?.shape?.type ?? '')))
  const changed = [...differences(before, after).keys()]
  const broken = changed.filter(
    (field) => entry.kind !== 'connection' && breaksJson(before.get(field), known.get(field)),
  )
  return [
    ...broken.map(
      (field): ValueProblem => ({
        field,
        severity: 'error',
        text: `${visible(field)} holds JSON, but the new value is not valid JSON`,
        hint: JSON_TYPOS,
      }),
    ),
    ...envVarProblems(entry, known, new Set(changed)),
    ...problemsOfFields(
      entry.declared ?? entry,
      known,
      changed.filter((field) => !broken.includes(field)),
      hub?.airflow,
    ),
  ]
}

function envVarProblems(
  entry: Entry,
  values: ReadonlyMap<string, Value | undefined>,
  changed: ReadonlySet<string>,
): ValueProblem[] {
  const name = storedEnvName(entry)
  const unlisted = name === undefined ? [] : [{ name, field: 'value', isFile: false }]
  return (entry.declared?.envVars ?? unlisted).flatMap((one) => {
    const value = changed.has(one.field) ? values.get(one.field) : undefined
    const problem = value && envVarProblem(one, textOf(value))
    return problem === undefined ? [] : { ...problem, field: one.field }
  })
}

function noteOf({ text, hint }: ValueProblem): string {
  return `${text}; ${hint}`
}
