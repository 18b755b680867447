/**
 * Validates input in the web UI with the same checks as `plenum add` and `plenum set`. Messages never contain a value.
 * Pure.
 */
import { type JsonObject, numbersSurvive, parseJsonText } from '../../src/airflow/index.ts'
import { nearIds } from '../../src/airflow/near-ids.ts'
import { type Json, sensitive } from '../../src/base/sensitive/index.ts'
import { NO_TYPE } from '../../src/hub/connection-text.ts'
import { assembleData, flattenData } from '../../src/hub/entry-data.ts'
import { entryName } from '../../src/hub/entry-name.ts'
import { envVarProblem } from '../../src/hub/env-var-values.ts'
import { inHookForm } from '../../src/hub/hook-form.ts'
import { affectsLogin } from '../../src/hub/formats/login-mark.ts'
import { objectIn, textOf } from '../../src/hub/stored-fields.ts'
import { FERNET_KEY_WARNINGS, isRefused, misspeltType, problemsOfFields } from '../../src/hub/value-problems.ts'
import { sentence } from '../format.ts'
import { type Catalogs, declaredEntries, type Entry, isDefinedInConfig } from './entry.ts'
import { envVarsIn } from './env-vars.ts'
import { type Fields, overlap } from './fields.ts'
import { storedEnvName } from '../../src/hub/env-var-entry.ts'

export interface Findings {
  /** Problems that block the write. */
  readonly errors: readonly string[]
  readonly warnings: readonly string[]
}

interface Stored {
  /** Whether the write replaces an existing value. */
  readonly exists: boolean
  /** The stored `conn_type`, if known. It determines how some keys are interpreted. */
  readonly type?: string | undefined
  /** For a patch, the names of the stored fields. */
  readonly names: readonly string[]
}

/** Returns the errors and warnings for the fields in `data`. Other fields are not checked, so `data` may be a patch. */
export function valueFindings(entry: Entry, data: JsonObject, { exists, type, names }: Stored): Findings {
  const { kind, id, declared, airflow } = entry
  const patch = flattenData(kind, sensitive(data))
  const changed = [...patch.keys()]
  const written = new Map([...patch].filter(([, value]) => value.reveal() !== null))
  const unread = names
    .filter((name) => !changed.some((one) => overlap(one, name)))
    .map((name) => [name, undefined] as const)
  const kept = kind === 'connection' ? [['conn_type', sensitive<Json>(type ?? 'generic')] as const] : []
  const problems = problemsOfFields(
    declared ?? { kind, id },
    new Map([...unread, ...kept, ...written]),
    changed,
    airflow,
  )
  const name = declared ? undefined : storedEnvName(entry)
  const added = name === undefined ? [] : [{ name, field: 'value', isFile: false }]
  for (const variable of [...envVarsIn(entry), ...added]) {
    const value = written.get(variable.field)
    const problem = value && envVarProblem(variable, textOf(value))
    if (problem !== undefined) problems.push({ ...problem, field: variable.field })
  }
  const texts = (refused: boolean) =>
    problems.filter((one) => isRefused(one) === refused).map(({ text, hint }) => `${text}. ${sentence(hint)}`)
  // The web UI does not read the old value, so it cannot tell whether that was JSON.
  const entered = kind === 'variable' && problems.length === 0 ? data['value'] : undefined
  const mayBreakJson =
    exists && typeof entered === 'string' && /^\s*[{["]|[}\]]\s*$/.test(entered) && !parseJsonText(entered)
  const newType = kind === 'connection' ? data['conn_type'] : undefined
  const replacesKey = exists && declared?.isFernetKey === true && written.has('value')
  return {
    errors: texts(true),
    warnings: [
      ...texts(false),
      ...(mayBreakJson ? ['value is not valid JSON. A DAG that reads it as JSON will fail.'] : []),
      ...(typeof newType === 'string' ? misspeltType(newType) : []),
      ...(replacesKey ? FERNET_KEY_WARNINGS.map(sentence) : []),
      ...[...written].flatMap(([name, value]) => {
        const text = value.reveal()
        // Multi-line values often come from files, which normally end with a line break. Do not warn about that line
        // break.
        const isPadded = typeof text === 'string' && text !== text.trim() && !/^\S.*\n.*\S\r?\n$/s.test(text)
        return isPadded ? `${name} starts or ends with a space or a line break.` : []
      }),
    ],
  }
}

/**
 * Returns a warning if the user changes credentials that Plenum rotates. Unlike `plenum restore`, the web UI cannot
 * test whether the new credentials work.
 */
export function rotationWarnings(env: string, entry: Entry, changed: readonly string[]): string[] {
  const rule = entry.declared?.rotate
  if (rule === undefined || rule.by === 'generate' || !changed.some((name) => affectsLogin(rule, name))) return []
  const check = `plenum rotate ${entryName(entry.catalog?.entries ?? [], entry)} --check -e ${env}`
  const advice = rule.by === 'hand' ? 'Test the credentials after saving.' : `After saving, run \`${check}\`.`
  return [
    `This entry has a rotation rule. Saving updates only Vault, not the target service. Logins will fail if the service expects a different ${rule.field}, for example after a rotation. ${advice}`,
  ]
}

/**
 * Returns an error for each required part that is missing. `data` must be the whole entry, not a patch. `plenum add`
 * applies the same checks.
 */
export function missingParts({ kind }: Entry, data: JsonObject): string[] {
  if (kind === 'secret')
    return Object.entries(data).flatMap(([name, value]) =>
      value === '' || value === null ? `${name} has no value.` : [],
    )
  const hasType = kind !== 'connection' || ['conn_type', 'conn_uri', 'uri'].some((name) => data[name])
  return hasType ? [] : [`${sentence(NO_TYPE.problem)} ${sentence(NO_TYPE.hint)}`]
}

/**
 * Normalizes data the way `plenum add` does: drops empty fields, and parses `extra` into an object. `extra` stays a
 * string if it contains a number that JavaScript cannot preserve exactly.
 */
export function inStoredForm(entry: Entry, data: JsonObject): JsonObject {
  const { kind, airflow } = entry
  if (kind !== 'connection') return data
  const { extra } = data
  const parsed = typeof extra === 'string' && numbersSurvive(extra) ? objectIn(extra) : undefined
  const type = typeof data['conn_type'] === 'string' ? data['conn_type'] : ''
  const fields = [...flattenData(kind, sensitive(parsed ? { ...data, extra: parsed } : data))]
  return assembleData(
    kind,
    new Map(fields.map(([name, value]) => [name, inHookForm({ type, airflow }, name, value)])),
  ).reveal()
}

/** Converts the values of a patch as `plenum set` does. `stored` is the connection's type before the patch. */
export function patchInStoredForm({ airflow }: Entry, stored: string | undefined, patch: Fields): Fields {
  const type = patch.get('conn_type') ?? stored
  if (typeof type !== 'string') return patch
  return new Map(
    [...patch].map(([name, value]) => [name, inHookForm({ type, airflow }, name, sensitive(value)).reveal()]),
  )
}

/** Returns an error for each plenum.yaml rule that a new id would break. `plenum add` rejects the same ids. */
export function idErrors({ kind, id, declared }: Entry, catalogs: Catalogs): string[] {
  if (declared !== undefined) return []
  return declaredEntries(catalogs).flatMap((other) => {
    if (other.kind !== kind || other.id === id) return []
    if (id.startsWith(`${other.id}/`) || other.id.startsWith(`${id}/`))
      return `${other.id} already exists, and one id cannot be a parent folder of another. Use _ instead of /.`
    return kind !== 'secret' && isDefinedInConfig(other) && other.id.toLowerCase() === id.toLowerCase()
      ? `This id differs only in case from ${other.id}, so Airflow would use the same environment variable for both. Choose another id.`
      : []
  })
}

export function similarIdWarnings(id: string, others: readonly string[]): string[] {
  return nearIds(id, others)
    .filter(({ differs }) => differs !== 'letters')
    .map(
      ({ id: other, differs }) =>
        `${other} already exists, and differs only in ${differs === 'case' ? 'case' : '- and _'}.`,
    )
}
