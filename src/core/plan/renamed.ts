/**
 * Prevents a plan from undoing `plenum rename`. Pure.
 *
 * Applying a plenum.yaml that still has the old ID would delete the renamed entry and recreate the old ID with a new or
 * outdated value. Applying a plenum.yaml with the new ID after an interrupted rename would delete the old entry before
 * its current value is copied.
 */
import { visible } from '../../base/sensitive/index.ts'
import { interruptedHistory, isCopy, RENAMED_FROM } from '../../hub/index.ts'
import { addressOf, idOf, isEntry } from './address.ts'
import type { Actual, Address, Blocked, Desired } from './plan.ts'

export interface Renames {
  /** The entries that the plan must neither create nor delete, as `kind:id`. */
  readonly leftAlone: ReadonlySet<string>
  readonly blocked: readonly Blocked[]
}

export function renamesIn(desired: readonly Desired[], actual: readonly Actual[], overwrite: boolean): Renames {
  const declared = new Set(desired.map(({ address }) => address))
  const live = actual.filter(isEntry).filter(({ deleted }) => !deleted)
  const stored = new Set(live.map(({ address }) => address))
  const leftAlone = new Set<Address>()
  const blocked: Blocked[] = []
  for (const { kind, address: renamed, managed, metadata, version, team } of live) {
    const oldId = metadata[RENAMED_FROM]
    if (oldId === undefined) continue
    const address = addressOf(kind, oldId)
    if (!declared.has(address)) {
      if (!declared.has(renamed) || interruptedHistory(metadata, version) === undefined) continue
      // Both entries must belong to the same team. A team can write its own entries' metadata, so it could otherwise
      // fake a rename to prevent the deletion of another team's entry.
      if (live.some((one) => one.address === address && one.team === team && !isCopy(one.metadata)))
        leftAlone.add(address)
    } else if (managed && !overwrite && !declared.has(renamed) && !stored.has(address)) {
      leftAlone.add(address).add(renamed)
      const text = `the entry was renamed to ${visible(idOf(renamed))}, but this plenum.yaml still has the old ID`
      const hint =
        'update your checkout, or undo the rename with `plenum rename`. Passing --overwrite would delete the renamed entry'
      blocked.push({ kind, address, text, hint })
    }
  }
  return { leftAlone, blocked }
}
