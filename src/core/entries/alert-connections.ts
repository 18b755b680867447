/** The connections that Airflow keeps in memory, which plenum.yaml lists under `airflow.alert_connections`. */
import { visible } from '../../base/sensitive/index.ts'
import { type DeclaredEntry, type Hub, setValue } from '../../hub/index.ts'
import type { FileEdits } from './file-edits.ts'

type Named = Pick<DeclaredEntry, 'kind' | 'id'>

/** The list has the code's spelling, which may differ in case. */
export function isKeptInMemory({ airflow }: Hub, { kind, id }: Named): boolean {
  return (
    kind === 'connection' && airflow.alertConnections?.some((one) => one.toUpperCase() === id.toUpperCase()) === true
  )
}

export function keptCopyNotes(hub: Hub, entry: Named | undefined): string[] {
  return entry === undefined || !isKeptInMemory(hub, entry)
    ? []
    : [`a running Airflow keeps the old ${visible(entry.id)} for alerts, DAG bundles and remote logging: restart it`]
}

/** @throws {CommandError | ProblemsError} */
export function withAlertConnections(edits: FileEdits, ids: readonly string[]): FileEdits {
  const { airflow, file } = edits.result().hub
  const all = [...new Set([...(airflow.alertConnections ?? []), ...ids])]
  edits.edit(file, (text) => setValue(text, ['airflow', 'alert_connections'], all))
  edits.result()
  return edits
}
