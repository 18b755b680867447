/** Applies the checks of `airflow/value-formats.ts` to the data of an entry. Pure. */
import {
  connectionProblems,
  fernetKeyProblems,
  type FormatProblem,
  type JsonObject,
  nearIds,
  readStoredConnection,
  valueProblems,
} from '../airflow/index.ts'
import { CONNECTION_TYPES, OTHER_CONNECTION_TYPES } from '../airflow/connection-types.ts'
import { type Json, type Sensitive, sensitive, visible } from '../base/sensitive/index.ts'
import { assembleData } from './entry-data.ts'
import { joinFieldPath } from './field-path.ts'
import type { DeclaredEntry } from './hub.ts'
import type { ResolvedEntry } from './resolve.ts'

type Subject = Pick<DeclaredEntry, 'kind' | 'id' | 'isFernetKey'>

export interface ValueProblem extends Pick<FormatProblem, 'severity' | 'hint'> {
  readonly field: string
  /** Begins with the name of the field, and has no part of the value. */
  readonly text: string
}

export function problemsOfData(entry: Subject, data: Sensitive<JsonObject>): ValueProblem[] {
  return formatProblems(entry, data).map(({ keys, severity, text, hint }) => {
    const field = joinFieldPath(keys)
    return { field, severity, text: `${visible(field)} ${text}`, hint }
  })
}

/**
 * The problems of the fields in `names` alone, so that one malformed field does not block a change to another.
 * `undefined` stands for a field whose value is not known.
 */
export function problemsOfFields(
  entry: Subject,
  fields: ReadonlyMap<string, Sensitive<Json> | undefined>,
  names: readonly string[] = [...fields.keys()],
): ValueProblem[] {
  const known = names.filter((name) => fields.get(name) !== undefined)
  const data = assembleData(entry.kind, new Map([...fields].map(([name, value]) => [name, value ?? sensitive('')])))
  return problemsOfData(entry, data).filter(({ field }) =>
    known.some((name) => `${field}.`.startsWith(`${name}.`) || name.startsWith(`${field}.`)),
  )
}

/** The problems of the values that the files give, or else of the `answers` to its prompts. */
export function problemsOfResolved(
  { entry, fields }: ResolvedEntry,
  answers?: ReadonlyMap<string, Sensitive<string>>,
): ValueProblem[] {
  const values = [...fields].map(
    ([name, one]) => [name, one.kind === 'value' ? one.value : answers?.get(name)] as const,
  )
  return problemsOfFields(entry, new Map(values), answers && [...answers.keys()])
}

/** This is only a note, because a provider that Plenum does not know may have the type. */
export function misspeltType(type: string): string[] {
  const known = [...CONNECTION_TYPES, ...OTHER_CONNECTION_TYPES]
  const [near] = known.includes(type) ? [] : nearIds(type, known)
  return near === undefined ? [] : [`Plenum does not know this type: did you mean ${near.id}?`]
}

export const FERNET_KEY_WARNINGS: readonly string[] = [
  "this replaces Airflow's Fernet key: whatever a removed key still encrypts in Airflow's database becomes unreadable",
  'to rotate it without losing data: set NEW,OLD (both keys), restart Airflow, run `airflow rotate-fernet-key`, then set NEW alone',
]

function formatProblems({ kind, id, isFernetKey }: Subject, data: Sensitive<JsonObject>): FormatProblem[] {
  if (kind === 'connection') {
    // A connection that Airflow cannot read at all is reported as lost.
    const reading = readStoredConnection(id, data, 'constructor')
    return reading.kind === 'connection' ? connectionProblems(reading.connection) : []
  }
  return Object.entries(data.reveal()).flatMap(([key, value]) =>
    (key === 'value' && isFernetKey === true ? fernetKeyProblems : valueProblems)([key], sensitive(value)),
  )
}
