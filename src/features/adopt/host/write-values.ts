/** Writes a host's values to Vault. Invariant: never one that was replaced or revoked there. */
import { mapBounded } from '../../../base/concurrency/index.ts'
import { withLease } from '../../../core/lease/lease.ts'
import { executePlan } from '../../../core/reconcile/execute-plan.ts'
import { leftAloneOf } from '../../../core/reconcile/up-report.ts'
import type { Connected } from '../../../core/runtime/check-environment.ts'
import type { Observer, OperationOptions } from '../../../core/runtime/observer.ts'
import { splitFieldPath } from '../../../hub/field-path.ts'
import type { ResolvedEntry } from '../../../hub/index.ts'
import { addressOf } from '../../../sources/read/collisions.ts'
import { readSecretVersions } from '../../../vault/index.ts'
import { planImport } from '../../import/index.ts'
import { entriesOf, type LeftValue, type Write } from './model/kept-values.ts'

export type Session = Connected & OperationOptions

const COMES_BACK = "this host's value was replaced or revoked in Vault, and does not come back"

const UNCHECKED =
  "some of its earlier versions are gone, so only the hub's operator can tell whether this value was revoked"

/** A person's role cannot read the record of revoked values. `isUnchecked` then replaces the plan's warning. */
async function planOf(
  session: Session,
  writes: readonly Write[],
  overwrite: boolean,
): Promise<Awaited<ReturnType<typeof planImport>> & { readonly isUnchecked: boolean }> {
  let isUnchecked = false
  const tell: Observer['tell'] = (event) => {
    if (event.kind === 'warning' && event.code === 'revoked-values-unchecked') isUnchecked = true
    else session.observer.tell(event)
  }
  const planned = await planImport(session, entriesOf(writes), {
    ...session,
    observer: { tell },
    history: new Map(),
    overwrite,
  })
  return { ...planned, isUnchecked }
}

/** Returns the addresses whose earlier versions cannot all be compared. */
async function withLostVersions(
  { hub, client, signal }: Session,
  entries: readonly ResolvedEntry[],
): Promise<string[]> {
  const lost = await mapBounded(entries, client.pace, async ({ entry }) => {
    const { versions = [] } = (await readSecretVersions(client, hub.vault.mount, entry.path, signal)) ?? {}
    const isWhole = versions.every(
      ({ version, deletedAt, destroyed }, index) => version === index + 1 && !destroyed && deletedAt === undefined,
    )
    return isWhole ? [] : [addressOf(entry)]
  })
  return lost.flat()
}

/** Returns the writes that would change Vault, and those that may not. @throws {CommandError | VaultError} */
export async function planWrites(
  session: Session,
  writes: readonly Write[],
): Promise<{ due: Write[]; held: LeftValue[] }> {
  if (writes.length === 0) return { due: [], held: [] }
  // Only a plan without `overwrite` shows which values would come back.
  const { plan, resolved, isUnchecked } = await planOf(session, writes, false)
  const unknown = new Set(isUnchecked ? await withLostVersions(session, resolved) : [])
  const byAddress = <T extends { readonly address: string }>(all: readonly T[]): Map<string, T> =>
    new Map(all.map((one) => [one.address, one]))
  const [changes, drifted, blocked] = [byAddress(plan.changes), byAddress(plan.drifted), byAddress(plan.blocked)]
  const [due, held]: [Write[], LeftValue[]] = [[], []]
  for (const write of writes) {
    const { entry, name } = write
    const address = addressOf(entry)
    const { reason, returns = [] } = drifted.get(address) ?? {}
    const isOwn = (field: string): boolean =>
      entry.kind !== 'secret' || splitFieldPath(field).join() in entry.data.reveal()
    const why =
      (returns.some(({ field }) => isOwn(field)) ? COMES_BACK : undefined) ??
      (reason === 'other-hub' ? 'another hub has this entry' : undefined) ??
      (unknown.has(address) ? UNCHECKED : blocked.get(address)?.text)
    if (why !== undefined) held.push({ name, why })
    else if (changes.has(address) || reason !== undefined) due.push(write)
  }
  return { due, held }
}

/** Plans again, because a rotation may have happened during the question. Returns what was not written. */
export function writeValues(session: Session, chosen: readonly Write[]): Promise<LeftValue[]> {
  return withLease(session, {}, async () => {
    const { due, held } = await planWrites(session, chosen)
    const { plan, access, resolved } = await planOf(session, due, true)
    // Policies and roles are left to `plenum apply`.
    const changes = plan.changes.filter(({ kind }) => ['mount', 'connection', 'variable', 'secret'].includes(kind))
    const { notDone } = await executePlan(session, { ...plan, changes }, { ...session, access, resolved })
    const problems = new Map([...notDone, ...leftAloneOf(plan)].map(({ address, message }) => [address, message]))
    const failed = due.flatMap(({ name, entry }) => {
      const why = problems.get(addressOf(entry))
      return why === undefined ? [] : { name, why }
    })
    return [...held, ...failed]
  })
}
