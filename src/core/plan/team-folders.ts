/** Combines the planned changes to the entries' values with the moves and copies from `placing.ts`. Pure. */
import { isCopy } from '../../hub/index.ts'
import { inExecutionOrder, inOrder } from './order.ts'
import { originalOf, placeEntry } from './placing.ts'
import type { ActualEntry, Address, Blocked, Change, DesiredEntry, Plan } from './plan.ts'

/** All entries in Vault that have the same kind and ID, and their declaration, if any. */
interface Group extends Pick<ActualEntry, 'kind' | 'address'> {
  readonly declared: DesiredEntry | undefined
  readonly found: ActualEntry[]
}

export function groupsOf(desired: readonly DesiredEntry[], actual: readonly ActualEntry[]): Group[] {
  const groups = new Map<Address, Group>(
    desired.map((one) => [one.address, { kind: one.kind, address: one.address, declared: one, found: [] }]),
  )
  for (const one of actual) {
    const { kind, address } = one
    const group: Group = groups.get(address) ?? { kind, address, declared: undefined, found: [] }
    group.found.push(one)
    groups.set(address, group)
  }
  return [...groups.values()]
}

/**
 * Reduces an entry and its copies to the single entry that the rest of the planner sees. If only copies are left, the
 * entry counts as deleted.
 */
export function standInOf({ declared, found }: Group): ActualEntry[] {
  const original = originalOf(found, declared?.path)
  if (original !== undefined) return [{ ...original, path: declared?.path ?? original.path }]
  return found.filter(({ path }) => path === declared?.path).map((one) => ({ ...one, deleted: true }))
}

export function withPlaces(plan: Plan, groups: readonly Group[], overwrite: boolean): Plan {
  const planned = new Map(plan.changes.map((change) => [change.address, change]))
  const untouched = new Set(
    [...plan.blocked, ...plan.drifted.filter(({ reason }) => reason === 'other-hub')].map(({ address }) => address),
  )
  const changes: Change[] = []
  const drifted = [...plan.drifted]
  const blocked = [...plan.blocked]
  for (const { kind, address, declared, found: all } of groups) {
    if (untouched.has(address)) continue
    // For an undeclared ID, group only the entries that Plenum wrote. Other entries are unrelated to each other, even
    // if two teams use the same ID.
    const found = declared === undefined ? all.filter(({ managed }) => managed) : all
    const original = originalOf(found, declared?.path)
    const belongs = declared ?? original?.belongs
    const stranded = all.find((one) => one.belongs === 'nowhere' && !one.deleted && !isCopy(one.metadata))
    if (stranded !== undefined) blocked.push(leftBehind(stranded))
    const wanted = typeof belongs === 'object' ? belongs : { path: original?.path ?? '' }
    const change = planned.get(address)
    const placed = placeEntry({ kind, address, found, wanted, action: change?.action, overwrite })
    changes.push(...placed.changes)
    drifted.push(...placed.drifted)
    if (placed.drifted.some(({ path }) => path === wanted.path)) planned.delete(address)
    else if (change?.action === 'delete' && original?.digest !== undefined)
      planned.set(address, { ...change, place: { kind: 'original', path: original.path } })
  }
  return {
    ...plan,
    changes: inExecutionOrder([...planned.values(), ...changes]),
    drifted: inOrder(drifted),
    blocked: inOrder(blocked),
  }
}

function leftBehind({ kind, address, path }: ActualEntry): Blocked {
  const text = `${path} does not belong to any project, so tasks will lose access to it once Airflow uses the per-team settings`
  return { kind, address, text, hint: 'declare the entry in a project with `external: true`, or delete it in Vault' }
}
