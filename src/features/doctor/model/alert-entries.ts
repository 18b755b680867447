/** Finds the entries that Airflow needs in memory: those of alerts, DAG bundles and remote logging. Pure. */
import { listedAs } from '../../../hub/alerts.ts'
import type { AlertUse } from '../../../sources/dags/index.ts'
import type { Facts } from './facts.ts'

export interface AlertEntries {
  readonly ids: readonly string[]
  /** The callbacks whose entry is only known at run time. */
  readonly doubts: readonly AlertUse[]
}

const ID = /^[\w.-]+$/

export function findAlertEntries({ dags, settings }: Pick<Facts, 'dags' | 'settings'>): AlertEntries {
  const valuesOf = (option: string): string[] =>
    settings.flatMap(({ name, value }) => (name === `AIRFLOW__${option}` ? value : []))
  const idsOf = (option: string): string[] =>
    valuesOf(option).flatMap((value) => /^(?:\$\{\w+:?-)?([\w.-]+)\}?$/.exec(value)?.[1] ?? [])
  // Airflow 3 ignores `email_conn_id`, unless it has another e-mail backend.
  const forEmail = dags.alerts.some(({ kind }) => kind === 'email')
    ? ['smtp_default', ...idsOf('EMAIL__EMAIL_CONN_ID')]
    : []
  const isKnown = ({ kind, id }: AlertUse): boolean => kind !== 'email' && ID.test(id)
  const ids = [
    ...dags.alerts.filter(isKnown).flatMap(({ kind, id }) => (kind === 'email' ? [] : listedAs({ kind, id }))),
    ...forEmail,
    ...valuesOf('DAG_PROCESSOR__DAG_BUNDLE_CONFIG_LIST').flatMap(bundleConnections),
    ...idsOf('LOGGING__REMOTE_LOG_CONN_ID'),
  ]
  return { ids: [...new Set(ids)].sort(), doubts: dags.alerts.filter((one) => one.kind !== 'email' && !isKnown(one)) }
}

/** The text need not be JSON yet, because Compose or Helm may fill in parts of it. */
function bundleConnections(text: string): string[] {
  const named = [...text.matchAll(/(\w*conn_id)\\?":\s*\\?"([\w.-]+)\\?"/g)]
  const gitBundles = text.split('.GitDagBundle').length - 1
  const hasDefault = gitBundles > named.filter(([, key]) => key === 'git_conn_id').length
  return [...named.flatMap(([, , id]) => id ?? []), ...(hasDefault ? ['git_default'] : [])]
}
