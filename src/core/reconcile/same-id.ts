/** The operator's order to move an entry between teams, and the warning where two teams have the same id. */
import { wrongCall } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import type { Hub } from '../../hub/index.ts'
import { type Actual, type Address, addressOf, handOver, isEntry, type Plan } from '../plan/index.ts'
import { type Observer, warn } from '../runtime/observer.ts'

/** Each name is an id, or `variable:id` where both kinds have it. @throws {CommandError} */
export function handedOver(hub: Hub, names: readonly string[] = [], project?: string): ReadonlySet<Address> {
  if (names.length > 0 && hub.teams === undefined)
    throw wrongCall('--hand-over moves an entry between teams, and the teams of this hub are not apart')
  if (names.length > 0 && project !== undefined)
    throw wrongCall('--hand-over concerns two teams', 'leave out --project')
  return new Set(
    names.map((name) => {
      const [address, other] = hub.entries
        .filter(({ kind, id }) => kind !== 'secret' && [id, addressOf(kind, id)].includes(name))
        .map(({ kind, id }) => addressOf(kind, id))
      if (address === undefined)
        throw wrongCall(
          `no project declares a connection or variable ${visible(name)}`,
          'declare it in the project that is to get it',
        )
      if (other !== undefined) throw wrongCall(`two entries have the id ${name}`, `write ${address} or ${other}`)
      return address
    }),
  )
}

export function warnOfSameIds({ changes }: Plan, actual: readonly Actual[], observer: Observer): void {
  const created = new Set(
    changes.flatMap(({ action, address, place }) => (action === 'create' && place === undefined ? address : [])),
  )
  for (const { address, path, keptBy, deleted } of actual.filter(isEntry)) {
    if (keptBy === undefined || deleted || !created.has(address)) continue
    const text = `${address.replace(':', ' ')} is created as a new entry, although another team has that id at ${path}`
    warn(
      observer,
      visible(text),
      `if it was meant to move, the operator runs ${handOver(address)} first`,
      'teams-same-id',
    )
  }
}
