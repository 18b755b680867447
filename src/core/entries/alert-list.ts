/** The entries that Airflow keeps in memory, which plenum.yaml lists under `airflow.alerts`. */
import { visible } from '../../base/sensitive/index.ts'
import { listedAs } from '../../hub/alerts.ts'
import { type DeclaredEntry, type Hub, setValue } from '../../hub/index.ts'
import type { FileEdits } from './file-edits.ts'

type Named = Pick<DeclaredEntry, 'kind' | 'id'>

/** The list has the code's spelling, which may differ in case. */
export function isKeptInMemory({ airflow }: Hub, entry: Named): boolean {
  return airflow.alerts?.some((one) => one.toUpperCase() === listedAs(entry).toUpperCase()) === true
}

export function keptCopyNotes(hub: Hub, entry: Named | undefined): string[] {
  return entry === undefined || !isKeptInMemory(hub, entry)
    ? []
    : [`a running Airflow keeps the old ${visible(entry.id)} for alerts, DAG bundles and remote logging: restart it`]
}

/** @throws {CommandError | ProblemsError} */
export function withAlerts(edits: FileEdits, ids: readonly string[]): FileEdits {
  const { airflow, file } = edits.result().hub
  const all = [...new Set([...(airflow.alerts ?? []), ...ids])]
  edits.edit(file, (text) => setValue(text, ['airflow', 'alerts'], all))
  edits.result()
  return edits
}
