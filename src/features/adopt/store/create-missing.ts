/** Creates what a new store lacks, and never changes a value that it has. */
import { CommandError } from '../../../base/findings/failure.ts'
import type { Change } from '../../../core/plan/index.ts'
import { executePlan } from '../../../core/reconcile/execute-plan.ts'
import { type LeftAlone, leftAloneOf } from '../../../core/reconcile/up-report.ts'
import type { Connected } from '../../../core/runtime/check-environment.ts'
import type { OperationOptions } from '../../../core/runtime/observer.ts'
import type { ImportedEntry } from '../../../sources/read/index.ts'
import { planImport } from '../../import/index.ts'

export type StoreSession = Connected & OperationOptions

/**
 * Creates the mount, policies, roles and `entries`, or only the objects of one kind. Returns what was refused, such as
 * an entry with a revoked value.
 * @throws {CommandError | VaultError}
 */
export async function createMissing(
  session: StoreSession,
  entries: readonly ImportedEntry[],
  only?: Change['kind'],
): Promise<LeftAlone[]> {
  const { plan, ...wanted } = await planImport(session, entries, { ...session, history: new Map(), overwrite: false })
  const changes = plan.changes.filter(({ action, kind }) => action === 'create' && (only ?? kind) === kind)
  await executeOrFail(session, { ...wanted, plan: { ...plan, changes } })
  return leftAloneOf(plan)
}

/** @throws {CommandError | VaultError} */
export async function executeOrFail(
  session: StoreSession,
  { plan, ...wanted }: Awaited<ReturnType<typeof planImport>>,
): Promise<void> {
  const [failed] = (await executePlan(session, plan, { ...session, ...wanted })).notDone
  session.signal.throwIfAborted()
  if (failed === undefined) return
  throw new CommandError('adopt-not-in-vault', `${failed.address} could not be written: ${failed.message}`, {
    hint: failed.hint ?? 'run the command again',
  })
}
