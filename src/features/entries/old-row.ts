/**
 * Warns that Airflow may still find an imported entry after its id has left Vault: it then asks its environment and its
 * database. An import does not record its source, so only a clean-up record shows that no row is left.
 */
import { shellQuote } from '../../airflow/index.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import type { Entry } from '../../core/entries/entry.ts'
import type { Session } from '../../core/entries/find.ts'
import { SOURCE } from '../../hub/index.ts'
import { FinishError, listUndo, readUndo } from '../../sources/clean-up/index.ts'

/** Notes for the review of a removal or a rename. @throws {VaultError} */
export async function oldRowNotes(session: Session, entry: Entry): Promise<string[]> {
  const { kind, id, stored } = entry
  if (kind === 'secret' || stored?.customMetadata[SOURCE] !== 'import') return []
  const isCleanedUp = await unlessDenied(() => isRowCleanedUp(session, entry)).catch((error: unknown) => {
    // A damaged record shows nothing, and must not block the removal of a credential.
    if (error instanceof FinishError) return false
    throw error
  })
  if (isCleanedUp === true) return []
  return [
    `it was imported: if Airflow's database still has a row for ${id}, Airflow falls back to that old value`,
    `to delete such a row: airflow ${kind}s delete ${shellQuote(id)}`,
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
