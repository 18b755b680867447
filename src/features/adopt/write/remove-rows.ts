/**
 * Deletes the rows of adopted entries from Airflow's database.
 *
 * Invariant: a row is deleted only if Vault has its value in some version, and every Airflow service was seen to get
 * the entry from Vault.
 */
import { randomBytes } from 'node:crypto'
import { AirflowDatabaseError } from '../../../airflow/db/index.ts'
import { mapBounded } from '../../../base/concurrency/index.ts'
import { type OperationOptions, withStep } from '../../../core/runtime/observer.ts'
import type { Endpoint } from '../../../core/runtime/endpoint.ts'
import { withVault } from '../../../core/runtime/with-vault.ts'
import { executeFinish, newUndoId, readAllRows } from '../../../sources/clean-up/index.ts'
import { createRowReader, ImportError } from '../../../sources/read/index.ts'
import type { VaultClient } from '../../../vault/index.ts'
import {
  type DatabaseSource,
  openForWriting,
  portsOf,
  recreateAirflow,
  requireStackServed,
} from '../../import/index.ts'
import { stackOf } from '../survey/database.ts'
import { wasInVault } from '../plan/leftovers.ts'
import { type OldRow, planDeletion, type RowsOutcome } from '../model/old-rows.ts'
import type { Planned, PlanOptions } from '../plan/plan.ts'
import { requireHostServed } from '../trial/host-served.ts'
import { recordLabel } from '../undo/undo.ts'
import { plenum } from '../../../base/findings/command-line.ts'

const notInVault = (): string =>
  `Vault does not have the row's value; replace Vault's value with ${plenum('set')} if the row is right, and delete the row in Airflow`

/** Returns undefined if there is nothing to delete. */
export async function removeRows(
  planned: Planned,
  rows: readonly OldRow[],
  options: PlanOptions,
): Promise<RowsOutcome | undefined> {
  const { database, release, installed } = planned.survey
  if (database.state !== 'read' || rows.length === 0) return undefined
  const { observer, signal } = options
  return deleteOldRows(planned, database.source, rows, options, async (session, entries) => {
    // A release's pods were asked before its files changed.
    if (release !== undefined) return
    const how = { ...session, observer, signal, entries }
    if (installed !== undefined)
      return withStep(observer, 'ask Airflow', () => requireHostServed(planned, { ...how, python: installed.python }))
    const stack = await stackOf(planned.project, signal)
    await withStep(observer, 'recreate containers', () => recreateAirflow(stack, database.source))
    await requireStackServed(planned.hub, stack, how)
  })
}

type Place = Pick<Planned, 'hub' | 'project'>

/** Throws unless Airflow gets these entries from Vault. */
type Check = (session: { endpoint: Endpoint; user: VaultClient }, entries: readonly OldRow[]) => Promise<void>

/** Without `check`, the caller has seen Airflow read the entries from Vault. */
export async function deleteOldRows(
  place: Place,
  source: DatabaseSource,
  rows: readonly OldRow[],
  options: OperationOptions,
  check?: Check,
): Promise<RowsOutcome> {
  try {
    return await remove(place, source, rows, options, check)
  } catch (error) {
    if (!(error instanceof ImportError || error instanceof AirflowDatabaseError)) throw error
    const reason = [error.message, error.hint].filter(Boolean).join('; ')
    return { removed: [], kept: rows.map(({ kind, id }) => ({ kind, id, code: error.code, reason })) }
  }
}

async function remove(
  place: Place,
  source: DatabaseSource,
  rows: readonly OldRow[],
  { observer, signal }: OperationOptions,
  check: Check | undefined,
): Promise<RowsOutcome> {
  const { hub } = place
  return withVault({
    hub,
    observer,
    signal,
    async work(endpoint, client) {
      const isSaved = await mapBounded(rows, client.pace, (row) => wasInVault(hub, client, row, signal))
      const entries = rows.filter((_, index) => isSaved[index])
      const unsaved = rows
        .filter((_, index) => !isSaved[index])
        .map(({ kind, id }) => ({ kind, id, code: 'finish-row-changed', reason: notInVault() }))
      if (entries.length === 0) return { removed: [], kept: unsaved }
      await check?.({ endpoint, user: client }, entries)
      const { removed, kept } = await deleteRows(place, source, entries, client, signal)
      return { removed, kept: [...unsaved, ...kept] }
    },
  })
}

async function deleteRows(
  { hub, project }: Place,
  source: DatabaseSource,
  entries: readonly OldRow[],
  client: VaultClient,
  signal: AbortSignal,
): Promise<RowsOutcome> {
  const database = await openForWriting({ processEnv: project.env.all() }, source)
  try {
    const rows = planDeletion(entries, await readAllRows(database, signal), createRowReader(source.fernetKeys))
    const createdAt = Date.now()
    await executeFinish(
      { rows, files: [] },
      {
        id: newUndoId(createdAt, randomBytes(4)),
        createdAt,
        source: recordLabel(project.folder),
        contextKey: randomBytes(32),
        ...portsOf(hub, client, database, signal),
      },
    )
    const remaining = new Set((await readAllRows(database, signal)).map(({ table, key }) => `${table}:${key}`))
    const reason = 'the row changed after it was read'
    return {
      removed: entries.flatMap(({ kind, id }) => (remaining.has(`${kind}:${id}`) ? [] : { kind, id })),
      kept: entries.flatMap(({ kind, id }) =>
        remaining.has(`${kind}:${id}`) ? { kind, id, code: 'finish-row-changed', reason } : [],
      ),
    }
  } finally {
    await database.close()
  }
}
