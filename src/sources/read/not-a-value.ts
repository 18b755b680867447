/**
 * Rejects placeholders for secrets, such as ciphertext or an `op://…` reference (see
 * `airflow/detect/secret-references.ts`). No side effects.
 *
 * A deployment tool normally replaces the placeholder with the real value. If the placeholder were imported, Airflow
 * would use it as the value, because Airflow checks Vault first.
 */
import { findStandIn, isSecretName, type StandIn, template, variableReference } from '../../airflow/detect/index.ts'
import type { Json } from '../../base/sensitive/index.ts'
import type { Finding, FoundEntry } from './found.ts'

export interface NotAValue {
  readonly code: 'import-not-a-value'
  readonly text: string
  readonly hint: string
}

export function notAValue({ what, hint }: StandIn): NotAValue {
  return {
    code: 'import-not-a-value',
    text: `not imported, because the entry contains ${what} instead of the real value`,
    hint,
  }
}

export function notAValueFinding(standIn: StandIn, id: string | undefined, where: string): Finding {
  // Omit the id if it is also ciphertext or a placeholder. In a list of `name` and `value` pairs, SOPS encrypts the
  // names too.
  const name = id === undefined || findStandIn(id) !== undefined ? undefined : id
  return { severity: 'error', where, id: name, ...notAValue(standIn) }
}

/**
 * Returns the first ciphertext or secret reference in any field of an entry. Entries from Airflow's database or another
 * Vault are not checked, because tasks get those values exactly as stored.
 */
export function standInOf(found: FoundEntry): StandIn | undefined {
  const { id, data, origin } = found
  if (['airflow-db', 'vault', 'backend'].includes(origin.source)) return undefined
  return (
    [id, ...stringsIn(data.reveal())].map(findStandIn).find((standIn) => standIn !== undefined) ?? placeholderOf(found)
  )
}

/**
 * Detects an unresolved `${NAME}` or `{{ … }}` placeholder. Real values, such as shell scripts and Jinja templates, can
 * contain the same syntax. A match therefore counts only if it is the field's whole value.
 *
 * There are two exceptions. In Kubernetes files, which often go through envsubst, `${NAME}` counts anywhere in a field.
 * JSON exports are not checked: they usually come from Airflow, so their values are already final.
 */
function placeholderOf({ kind, id, data, origin }: FoundEntry): StandIn | undefined {
  if (origin.source === 'airflow-export' && !('file' in origin.place && /\.ya?ml$/.test(origin.place.file)))
    return undefined
  const reference =
    origin.source === 'helm' ? /^\$\{\w+\}$|\$\{[A-Z_][A-Z\d_]*(?::?[-=][^{}]{0,200})?\}/ : /^\$\{\w+\}$/
  if (stringsIn(data.reveal()).some((text) => reference.test(text))) return variableReference()
  const { extra, ...fields } = data.reveal()
  const extras = Object.entries(extra ?? {}).flatMap(([name, value]: [string, Json]) =>
    isSecretName(name) ? [value] : [],
  )
  const credentials = kind === 'connection' || isSecretName(id) ? stringsIn([fields, extras]) : []
  return credentials.some((text) => /^\{\{.*\}\}$/.test(text)) ? template() : undefined
}

export function stringsIn(value: Json): readonly string[] {
  if (typeof value === 'string') return [value]
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(stringsIn) : []
}
