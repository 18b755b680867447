/** Applies the checks of `airflow/value-formats.ts` to the data of an entry. Pure. */
import {
  connectionProblems,
  fernetKeyProblems,
  type FormatProblem,
  type JsonObject,
  nearIds,
  parseJsonText,
  readStoredConnection,
  valueProblems,
} from '../airflow/index.ts'
import { CONNECTION_TYPES, formOf, OTHER_CONNECTION_TYPES, withoutPrefix } from '../airflow/connection-types.ts'
import { findPlaceholders } from '../airflow/detect/index.ts'
import { type InstalledAirflow, usesSnowflakePassword } from '../airflow/snowflake.ts'
import { type Json, type Sensitive, sensitive, visible } from '../base/sensitive/index.ts'
import { assembleData } from './entry-data.ts'
import { joinFieldPath, splitFieldPath } from './field-path.ts'
import type { DeclaredEntry } from './hub.ts'
import type { ResolvedEntry } from './resolve.ts'
import { fieldsOf, textOf } from './stored-fields.ts'
import { plenum } from '../base/findings/command-line.ts'

type Subject = Pick<DeclaredEntry, 'kind' | 'id' | 'isFernetKey'>

export interface ValueProblem extends Pick<FormatProblem, 'severity' | 'hint' | 'dependsOn'> {
  readonly field: string
  /** The message. It starts with the field name and never includes any part of the value. */
  readonly text: string
}

export function problemsOfData(
  entry: Subject,
  data: Sensitive<JsonObject>,
  airflow?: InstalledAirflow,
): ValueProblem[] {
  return formatProblems(entry, data, airflow).map(({ keys, text, ...rest }) => {
    const field = joinFieldPath(keys)
    return { field, ...rest, text: `${visible(field)} ${text}` }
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
  airflow?: InstalledAirflow,
): ValueProblem[] {
  const unknown = [...fields.keys()].filter((name) => fields.get(name) === undefined)
  const known = names.filter((name) => !unknown.includes(name))
  const data = assembleData(entry.kind, new Map([...fields].map(([name, value]) => [name, value ?? sensitive('')])))
  const problems = problemsOfData(entry, data, airflow).filter(({ field, dependsOn = [] }) => {
    const involved = [field, ...dependsOn]
    return overlap(involved, known) && !overlap(involved, unknown)
  })
  const type = entry.kind === 'connection' ? fields.get('conn_type')?.reveal() : undefined
  const { key } = formOf(typeof type === 'string' ? type : '')
  if (key?.passphrase === undefined || problems.some(isRefused)) return problems
  const pair = [key.field, key.passphrase]
  const hasKey = [...fields.keys()].some((name) => withoutPrefix(name) === key.field)
  if (!hasKey || !overlap(pair, known) || !overlap(pair, unknown)) return problems
  return problems.concat({
    field: key.field,
    severity: 'warning',
    text: `${key.field} and ${key.passphrase} were not checked together`,
    hint: `${key.passphrase} must be the key's passphrase, or unset if the key has none: check it with ${plenum('verify')}`,
  })
}

/** Whether a field of one list equals or contains a field of the other. */
function overlap(some: readonly string[], others: readonly string[]): boolean {
  const [first = [], second = []] = [some, others].map((names) => names.map((name) => `${withoutPrefix(name)}.`))
  return first.some((a) => second.some((b) => a.startsWith(b) || b.startsWith(a)))
}

/** Skips a stored password that may work, because `adopt` and `import` keep every value that a task gets. */
export function placeholderProblems(entry: DeclaredEntry, data: Sensitive<JsonObject>): ValueProblem[] {
  const { kind, id } = entry
  return [...fieldsOf(entry, data)].flatMap(([field, value]): ValueProblem | [] => {
    const name = kind === 'variable' ? id : (splitFieldPath(field).at(-1) ?? field)
    const isLiteral = entry.fields.get(field)?.kind === 'literal'
    if (isLiteral || findPlaceholders(name, value.reveal()).every(({ mayWork }) => mayWork)) return []
    const command = `set ${visible(id)}${kind === 'variable' ? '' : ` ${visible(field)}`}`
    const hint = `set the real value with ${plenum(command)}`
    return { field, severity: 'error', text: `${visible(field)} is a placeholder`, hint }
  })
}

export function hasSnowflakePassword(entry: Subject, data: Sensitive<JsonObject>): boolean {
  if (entry.kind !== 'connection') return false
  const fields = fieldsOf(entry, data)
  const text = (field: string) => textOf(sensitive(fields.get(field)?.reveal() ?? '')).reveal()
  return usesSnowflakePassword(text('conn_type'), [...fields.keys()], text)
}

/** Whether a write is refused. Fields that do not fit together are not, because scripts set one field at a time. */
export function isRefused({ severity, dependsOn }: ValueProblem): boolean {
  return severity === 'error' && dependsOn === undefined
}

/** Whether a change replaces the text of a JSON object or array with text that is not JSON. */
export function breaksJson(before: Sensitive<Json> | undefined, after: Sensitive<Json> | undefined): boolean {
  const [old, next] = [before?.reveal(), after?.reveal()]
  if (typeof next !== 'string' || parseJsonText(next) !== undefined) return false
  const parsed = typeof old === 'string' ? parseJsonText(old)?.value : old
  return typeof parsed === 'object' && parsed !== null
}

/**
 * Checks the format of an entry's resolved values. `answers` holds what the user entered for `prompt` references. If
 * `answers` is passed, only the answers are checked.
 */
export function problemsOfResolved(
  { entry, fields }: ResolvedEntry,
  answers?: ReadonlyMap<string, Sensitive<string>>,
  airflow?: InstalledAirflow,
): ValueProblem[] {
  const values = [...fields].map(
    ([name, one]) => [name, one.kind === 'value' ? one.value : answers?.get(name)] as const,
  )
  return problemsOfFields(entry, new Map(values), answers && [...answers.keys()], airflow)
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

export const JSON_TYPOS = 'check for a missing quote, a missing comma or a trailing comma'

export const FERNET_KEY_WARNINGS: readonly string[] = [
  "this replaces Airflow's Fernet key: if you drop an old key, Airflow can no longer read the database rows that are encrypted with it",
  'to rotate the key without losing data, set it to NEW,OLD (both keys), restart Airflow, run `airflow rotate-fernet-key`, then set it to NEW',
]

function formatProblems(
  { kind, id, isFernetKey }: Subject,
  data: Sensitive<JsonObject>,
  airflow?: InstalledAirflow,
): FormatProblem[] {
  if (kind === 'connection') {
    // Skip a connection that Airflow cannot parse. A separate check reports that problem.
    const reading = readStoredConnection(id, data, 'constructor')
    return reading.kind === 'connection' ? connectionProblems(reading.connection, airflow) : []
  }
  const problems = Object.entries(data.reveal()).flatMap(([key, value]) =>
    (key === 'value' && isFernetKey === true ? fernetKeyProblems : valueProblems)([key], sensitive(value)),
  )
  const text = data.reveal()['value']
  // Only a warning, because no DAG may parse it. A Jinja template becomes JSON when it is rendered.
  const looksLikeJson = typeof text === 'string' && /^\s*[{[][\s{[]*"/.test(text) && !/\{[{%]/.test(text)
  if (problems.length > 0 || !looksLikeJson || parseJsonText(text) !== undefined) return problems
  return [{ keys: ['value'], severity: 'warning', text: 'looks like JSON, but is not valid JSON', hint: JSON_TYPOS }]
}
