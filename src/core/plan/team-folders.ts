/** Joins the plan of the originals with the moves and copies that `placing.ts` decides. Pure. */
import { isCopy } from '../../hub/index.ts'
import { inExecutionOrder, inOrder } from './order.ts'
import { originalOf, placeEntry } from './placing.ts'
import type { ActualEntry, Address, Blocked, Change, DesiredEntry, Plan } from './plan.ts'

/** All that Vault has for one address, with its declaration if it has one. */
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

/** The one entry that the rest of the plan compares. A copy without its original counts as deleted. */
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
    // Entries that somebody else wrote into the folders of two teams have nothing to do with each other.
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
  const text = `${path} belongs to no project, so tasks lose it when their settings change`
  return { kind, address, text, hint: 'declare it in its project with  external: true , or delete it in Vault' }
}
