/**
 * Refuses ciphertext and the references of deployment tools (`airflow/detect/secret-references.ts`). Airflow asks Vault first, so an
 * entry with such a text would hide the real value that the tool supplies. Pure.
 */
import { findStandIn, isSecretName, type StandIn, TEMPLATE, VARIABLE_REFERENCE } from '../../airflow/detect/index.ts'
import type { Json } from '../../base/sensitive/index.ts'
import type { Finding, FoundEntry } from './found.ts'

export interface NotAValue {
  readonly code: 'import-not-a-value'
  readonly text: string
  readonly hint: string
}

export function notAValue({ what, hint }: StandIn): NotAValue {
  return { code: 'import-not-a-value', text: `it contains ${what} instead of the real value; it is not imported`, hint }
}

export function notAValueFinding(standIn: StandIn, id: string | undefined, where: string): Finding {
  // SOPS encrypts the names in a list too.
  const name = id === undefined || findStandIn(id) !== undefined ? undefined : id
  return { severity: 'error', where, id: name, ...notAValue(standIn) }
}

/**
 * Looks in every field. Airflow's database and another Vault are exempt: no tool stands between them and a task, so
 * their text is the value that the task gets.
 */
export function standInOf(found: FoundEntry): StandIn | undefined {
  const { id, data, origin } = found
  if (origin.source === 'airflow-db' || origin.source === 'vault') return undefined
  return (
    [id, ...stringsIn(data.reveal())].map(findStandIn).find((standIn) => standIn !== undefined) ?? placeholderOf(found)
  )
}

/**
 * `${NAME}` and `{{ … }}` also occur in real values: in a shell script, or in Jinja that Airflow renders. So they count
 * only as a whole field, and `${NAME}` anywhere in Kubernetes files, which are often passed through envsubst. An
 * export in JSON is usually Airflow's own, and has the text that tasks get.
 */
function placeholderOf({ kind, id, data, origin }: FoundEntry): StandIn | undefined {
  if (origin.source === 'airflow-export' && !('file' in origin.place && /\.ya?ml$/.test(origin.place.file)))
    return undefined
  const reference =
    origin.source === 'helm' ? /^\$\{\w+\}$|\$\{[A-Z_][A-Z\d_]*(?::?[-=][^{}]{0,200})?\}/ : /^\$\{\w+\}$/
  if (stringsIn(data.reveal()).some((text) => reference.test(text))) return VARIABLE_REFERENCE
  const { extra, ...fields } = data.reveal()
  const extras = Object.entries(extra ?? {}).flatMap(([name, value]: [string, Json]) =>
    isSecretName(name) ? [value] : [],
  )
  const credentials = kind === 'connection' || isSecretName(id) ? stringsIn([fields, extras]) : []
  return credentials.some((text) => /^\{\{.*\}\}$/.test(text)) ? TEMPLATE : undefined
}

export function stringsIn(value: Json): readonly string[] {
  if (typeof value === 'string') return [value]
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(stringsIn) : []
}
