/** Parses `--hand-over`, which moves an entry between teams, and warns when two teams use the same ID. */
import { usageError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import type { Hub } from '../../hub/index.ts'
import { type Actual, type Address, addressOf, handOverCommand, isEntry, type Plan } from '../plan/index.ts'
import { type Observer, warn } from '../runtime/observer.ts'

/**
 * Resolves each argument of `--hand-over` to a `kind:id`. An argument is a plain ID, or has the form `variable:id` if a
 * connection and a variable share the ID.
 * @throws {CommandError}
 */
export function handedOver(hub: Hub, names: readonly string[] = [], project?: string): ReadonlySet<Address> {
  const movable = hub.entries.filter(({ kind, formerIds }) => formerIds ?? (hub.teams && kind !== 'secret'))
  if (names.length > 0 && hub.teams === undefined && movable.length === 0)
    throw usageError('--hand-over moves an entry between teams, but this hub does not use team isolation')
  if (names.length > 0 && project !== undefined)
    throw usageError('--hand-over cannot be used with --project, because it affects two teams', 'remove --project')
  return new Set(
    names.map((name) => {
      const [address, other] = movable
        .filter(({ kind, id }) => [id, addressOf(kind, id)].includes(name))
        .map(({ kind, id }) => addressOf(kind, id))
      if (address === undefined)
        throw usageError(
          `no project declares a connection or variable named ${visible(name)}`,
          'declare the entry in the project that should receive it',
        )
      if (other !== undefined)
        throw usageError(`both a connection and a variable have the ID ${name}`, `specify ${address} or ${other}`)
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
    const text = `${address.replace(':', ' ')} will be created as a new entry, although another team has an entry with the same ID at ${path}`
    warn(
      observer,
      visible(text),
      `to move the existing entry instead, ask the hub's operator to run ${handOverCommand(address)} first`,
      'teams-same-id',
    )
  }
}
