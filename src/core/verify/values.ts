/**
 * Checks that an entry's values are usable. They must be well-formed, and every `prompt` field must be filled in. Pure.
 */
import { connectionEnvName, isJsonObject, type JsonObject, parseJsonText } from '../../airflow/index.ts'
import { type Json, visible } from '../../base/sensitive/index.ts'
import { isForAirflow } from '../../hub/env-vars.ts'
import { unsetHint } from '../../hub/external.ts'
import { type DeclaredEntry, type Hub, problemsOfData, splitFieldPath, type ValueProblem } from '../../hub/index.ts'
import type { SecretData } from '../../vault/index.ts'
import { textAtKeys } from '../../vault/listed-variables.ts'
import type { ValueFinding, VerifyReport } from './findings.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { placeholderProblems } from '../../hub/value-problems.ts'

export function valueFindings(hub: Hub, entry: DeclaredEntry, data: SecretData): ValueFinding[] {
  const { kind, id, project } = entry
  const problems = [
    ...unanswered(entry, data.reveal()),
    ...emptyConnections(hub, entry, data),
    ...problemsOfData(entry, data, hub.airflow),
  ].map(({ field, severity, text, hint }): ValueFinding => ({ kind, id, project, field, severity, text, hint }))
  const placeholders = placeholderProblems(entry, data).map(
    (problem): ValueFinding => ({ kind, id, project, ...problem, isPlaceholder: true }),
  )
  return [...problems, ...placeholders]
}

/**
 * Removes the duplicates that occur when several roles read one entry, and sorts the findings so that their order is
 * deterministic.
 */
export function distinctFindings(findings: readonly ValueFinding[]): ValueFinding[] {
  const byKey = new Map(findings.map((one) => [`${one.kind} ${one.id} ${one.text}`, one]))
  return [...byKey].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, one]) => one)
}

export function isOk({ lookups, isolation, values = [] }: Omit<VerifyReport, 'ok'>): boolean {
  return (
    lookups.every(({ outcome }) => outcome.kind === 'resolved') &&
    isolation.every(({ problem }) => problem === undefined) &&
    values.every(({ severity }) => severity === 'warning')
  )
}

/**
 * Downgrades value problems to warnings. Used by `up`, which must also work for a hub with malformed values.
 * A placeholder stays an error, like any missing value.
 */
export function withValuesAsWarnings(report: VerifyReport): VerifyReport {
  const values = (report.values ?? []).map((one) =>
    one.isPlaceholder ? one : { ...one, severity: 'warning' as const },
  )
  const lenient = { ...report, values }
  return { ...lenient, ok: isOk(lenient) }
}

/** Returns the roles that could not be tested because their Kubernetes token or JWT is not on this machine. */
export function untriedRoles({ isolation }: VerifyReport): string[] {
  return isolation.flatMap(({ role, lacksToken }) => (lacksToken === true ? role : []))
}

/**
 * Removes the results of untested roles from the report. Used by `up` and `adopt`, which run outside a pod. The caller
 * must tell the user that the `untriedRoles` were skipped.
 */
export function withoutUntried(report: VerifyReport): VerifyReport {
  const untried = new Set(untriedRoles(report))
  const tried = {
    ...report,
    lookups: report.lookups.filter(({ role = report.role }) => !untried.has(role)),
    isolation: report.isolation.filter(({ role }) => !untried.has(role)),
  }
  return { ...tried, ok: report.ok || (untried.size > 0 && isOk(tried)) }
}

function emptyConnections(hub: Hub, { project, envVars = [] }: DeclaredEntry, data: SecretData): ValueProblem[] {
  return envVars
    .filter((one) => isForAirflow(one) && one.name.startsWith('AIRFLOW_CONN_'))
    .filter(({ field }) => textAtKeys(data, splitFieldPath(field))?.reveal() === '')
    .filter(({ name }) => !hub.entries.some(({ kind, id }) => kind === 'connection' && connectionEnvName(id) === name))
    .map(({ name, field }) => ({
      field,
      severity: 'error',
      text: `${name} is empty, so it defines no connection`,
      hint: unsetHint(hub, { project, name }),
    }))
}

function unanswered({ kind, id, fields }: DeclaredEntry, data: JsonObject): ValueProblem[] {
  // Skip a connection that was stored as a single URI outside Plenum. `plan` reports such connections.
  if (kind === 'connection' && ('conn_uri' in data || 'uri' in data)) return []
  return [...fields]
    .filter(([field, source]) => source.kind === 'prompt' && !has(data, splitFieldPath(field)))
    .map(([field]) => ({
      field,
      severity: 'error',
      text: `${visible(field)} is declared as a prompt but has no value`,
      hint: `set it with ${plenum(`set ${visible(id)} ${visible(field)}`)}`,
    }))
}

/**
 * Returns whether a nested field exists. Strings are parsed as JSON along the way, because `extra` may be stored as
 * JSON text.
 */
function has(value: Json | undefined, [key, ...below]: readonly string[]): boolean {
  if (key === undefined) return value !== undefined
  const object = typeof value === 'string' ? parseJsonText(value)?.value : value
  return isJsonObject(object) && has(object[key], below)
}
