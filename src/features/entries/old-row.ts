/**
 * Warns that tasks get an old row of Airflow's database once an entry has left Vault. Airflow is asked if possible.
 * Otherwise a row may exist, unless an undo record shows that it was deleted, or no Airflow is known to use this store.
 */
import { shellQuote } from '../../airflow/index.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import { type Entry, isLive } from '../../core/entries/entry.ts'
import type { Session } from '../../core/entries/find.ts'
import type { Obstacle } from '../../core/workloads/workload.ts'
import { followsRow } from '../../hub/formats/marks.ts'
import { SOURCE } from '../../hub/index.ts'
import { FinishError, listUndo, readUndo } from '../../sources/clean-up/index.ts'
import { askAboutRow, reachAirflow } from './airflow-row.ts'

/** Returns the warnings to show before an entry is removed or renamed. @throws {VaultError} */
export async function oldRowNotes(session: Session, entry: Entry): Promise<string[]> {
  const { kind, id, stored } = entry
  if (kind === 'secret' || !isLive(stored)) return []
  const airflow = await reachAirflow(session)
  const hasRow =
    'cause' in airflow ? airflow : await askAboutRow(session, airflow.database, entry, { action: 'has-row' })
  if (hasRow === false || (hasRow !== true && !(await mayHaveRow(session, entry, hasRow)))) return []
  return [
    hasRow === true
      ? `Airflow's database has a row for ${id}, and tasks will get that value instead`
      : `if Airflow's database has a row for ${id}, tasks will get that value instead (not checked: ${hasRow.message})`,
    `to prevent that, first run this where Airflow runs: airflow ${kind}s delete ${shellQuote(id)}`,
  ]
}

async function mayHaveRow(session: Session, entry: Entry, { cause }: Obstacle): Promise<boolean> {
  const marks = entry.stored?.customMetadata ?? {}
  if (followsRow(marks)) return true
  if (cause === 'no-location' && session.target.kind !== 'remote' && marks[SOURCE] !== 'import') return false
  const isCleanedUp = await unlessDenied(() => isRowCleanedUp(session, entry)).catch((error: unknown) => {
    // A damaged undo record must not stop the removal. It only fails to show that the row is gone.
    if (error instanceof FinishError) return false
    throw error
  })
  return isCleanedUp !== true
}

async function isRowCleanedUp({ client, mount, hub, signal }: Session, { kind, id }: Entry): Promise<boolean> {
  const store = { client, mount, hub: hub.name }
  for (const one of await listUndo(store, signal)) {
    if (one.kind !== 'record' || one.index.state !== 'done' || one.index.rows === 0) continue
    const { record } = await readUndo(store, one.index.id, signal)
    if (record.rows.some((row) => row.id === id && row.change.table === kind)) return true
  }
  return false
}
