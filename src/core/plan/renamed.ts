/**
 * Keeps a plan from undoing `plenum rename`. Pure.
 *
 * A plenum.yaml that still has the old id would delete the renamed entry, and create the old id with a new or outdated
 * value. One that has the new id would delete the old entry before an interrupted rename has copied its current value.
 */
import { visible } from '../../base/sensitive/index.ts'
import { interruptedHistory, isCopy, RENAMED_FROM } from '../../hub/index.ts'
import { addressOf, idOf, isEntry } from './address.ts'
import type { Actual, Address, Blocked, Desired } from './plan.ts'

export interface Renames {
  /** What the plan must neither create nor delete. */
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
      // A team writes its own marks, which must not keep the entry of another from being deleted.
      if (live.some((one) => one.address === address && one.team === team && !isCopy(one.metadata)))
        leftAlone.add(address)
    } else if (managed && !overwrite && !declared.has(renamed) && !stored.has(address)) {
      leftAlone.add(address).add(renamed)
      const text = `it was renamed to ${visible(idOf(renamed))}, and this plenum.yaml still has the old id`
      const hint = 'update your checkout, or undo it with `plenum rename`; --overwrite deletes the renamed entry'
      blocked.push({ kind, address, text, hint })
    }
  }
  return { leftAlone, blocked }
}
