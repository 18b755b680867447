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
  /** The message. It starts with the field name and never includes any part of the value. */
  readonly text: string
}

export function problemsOfData(entry: Subject, data: Sensitive<JsonObject>): ValueProblem[] {
  return formatProblems(entry, data).map(({ keys, severity, text, hint }) => {
    const field = joinFieldPath(keys)
    return { field, severity, text: `${visible(field)} ${text}`, hint }
  })
}

/**
 * Returns problems only for the fields in `names`, so that one malformed field does not block a change to another. In
 * `fields`, `undefined` means that the value is unknown.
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

/**
 * Checks the format of an entry's resolved values. `answers` holds what the user entered for `prompt` references. If
 * `answers` is passed, only the answers are checked.
 */
export function problemsOfResolved(
  { entry, fields }: ResolvedEntry,
  answers?: ReadonlyMap<string, Sensitive<string>>,
): ValueProblem[] {
  const values = [...fields].map(
    ([name, one]) => [name, one.kind === 'value' ? one.value : answers?.get(name)] as const,
  )
  return problemsOfFields(entry, new Map(values), answers && [...answers.keys()])
}

/**
 * Returns a note if a connection type looks like a misspelling of a known type. This is not an error, because the type
 * may come from a provider that Plenum does not recognize.
 */
export function misspeltType(type: string): string[] {
  const known = [...CONNECTION_TYPES, ...OTHER_CONNECTION_TYPES]
  const [near] = known.includes(type) ? [] : nearIds(type, known)
  return near === undefined ? [] : [`unrecognized connection type: did you mean ${near.id}?`]
}

export const FERNET_KEY_WARNINGS: readonly string[] = [
  "this replaces Airflow's Fernet key: if you drop an old key, Airflow can no longer read the database rows that are encrypted with it",
  'to rotate the key without losing data, set it to NEW,OLD (both keys), restart Airflow, run `airflow rotate-fernet-key`, then set it to NEW',
]

function formatProblems({ kind, id, isFernetKey }: Subject, data: Sensitive<JsonObject>): FormatProblem[] {
  if (kind === 'connection') {
    // Skip a connection that Airflow cannot parse. A separate check reports that problem.
    const reading = readStoredConnection(id, data, 'constructor')
    return reading.kind === 'connection' ? connectionProblems(reading.connection) : []
  }
  return Object.entries(data.reveal()).flatMap(([key, value]) =>
    (key === 'value' && isFernetKey === true ? fernetKeyProblems : valueProblems)([key], sensitive(value)),
  )
}
