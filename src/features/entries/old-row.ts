/**
 * Warns that Airflow may still find an imported entry after it is removed from Vault. Airflow falls back to its
 * environment variables and database, which may hold the old value.
 *
 * An import does not record an entry's source, so Plenum assumes that a database row may exist. The warning is skipped
 * if the undo data saved by `plenum import finish` shows that the row was removed.
 */
import { shellQuote } from '../../airflow/index.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import type { Entry } from '../../core/entries/entry.ts'
import type { Session } from '../../core/entries/find.ts'
import { SOURCE } from '../../hub/index.ts'
import { FinishError, listUndo, readUndo } from '../../sources/clean-up/index.ts'

/** Returns the warnings to show before an entry is removed or renamed. @throws {VaultError} */
export async function oldRowNotes(session: Session, entry: Entry): Promise<string[]> {
  const { kind, id, stored } = entry
  if (kind === 'secret' || stored?.customMetadata[SOURCE] !== 'import') return []
  const isCleanedUp = await unlessDenied(() => isRowCleanedUp(session, entry)).catch((error: unknown) => {
    // If the undo record of `plenum import finish` is damaged, assume that the database row still exists. This check
    // only produces a warning, so its failure must not stop the user from removing the entry.
    if (error instanceof FinishError) return false
    throw error
  })
  if (isCleanedUp === true) return []
  return [
    `this entry was imported: if Airflow's database still has a row for ${id}, Airflow will fall back to that old value`,
    `to delete the row from Airflow's database, run: airflow ${kind}s delete ${shellQuote(id)}`,
  ]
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
