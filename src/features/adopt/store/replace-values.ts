/** Changes entries that a store has, but never back to a value that was replaced or revoked. */
import { addressOf, type Change } from '../../../core/plan/index.ts'
import { type LeftAlone, leftAloneOf } from '../../../core/reconcile/up-report.ts'
import type { ImportedEntry } from '../../../sources/read/index.ts'
import { planImport } from '../../import/index.ts'
import { executeOrFail, type StoreSession } from './create-missing.ts'
import { plenum } from '../../../base/findings/command-line.ts'

/**
 * `versions` has, by address, the version that the caller decided on. A secret keeps the fields that are not given.
 * Returns what was refused.
 * @throws {CommandError | VaultError}
 */
export async function replaceValues(
  session: StoreSession,
  entries: readonly ImportedEntry[],
  versions: ReadonlyMap<string, number>,
): Promise<LeftAlone[]> {
  const { plan, ...wanted } = await planImport(session, entries, { ...session, history: new Map(), overwrite: true })
  const addresses = new Set(entries.map(({ kind, id }) => addressOf(kind, id)))
  const own = plan.changes.filter(({ address }) => addresses.has(address))
  const refused = own.flatMap((change) => refusalOf(change, versions.get(change.address)) ?? [])
  const changes = own.filter(({ address }) => !refused.some((one) => one.address === address))
  await executeOrFail(session, { ...wanted, plan: { ...plan, changes } })
  return [...refused, ...leftAloneOf(plan)]
}

function refusalOf({ address, action, cas, returns = [] }: Change, seen: number | undefined): LeftAlone | undefined {
  if (action === 'create' || cas !== seen)
    return { address, message: 'it changed in Vault while this command ran', hint: 'run the command again' }
  if (returns.length === 0) return undefined
  const hint = `to go back on purpose, use ${plenum('restore')}`
  return { address, message: 'that value was replaced in this Vault', hint }
}
