/**
 * Prevents a plan from undoing `plenum rename`. Pure.
 *
 * There are two risks. An outdated plenum.yaml may still have the old ID. Applying it would delete the renamed entry
 * and recreate the old one with a wrong value. Or the rename may have been interrupted after it updated plenum.yaml. An
 * apply would then delete the old entry before its newest value is copied.
 */
import { visible } from '../../base/sensitive/index.ts'
import { interruptedHistory, isCopy, isRenameTarget, RENAMED_FROM, RENAMING_TO } from '../../hub/formats/marks.ts'
import { addressOf, idOf, isEntry } from './address.ts'
import type { Actual, Blocked, Desired } from './plan.ts'
import { shellQuote } from '../../airflow/index.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface Renames {
  /** The entries that the plan must neither create nor delete, as `kind:id`. */
  readonly leftAlone: ReadonlySet<string>
  readonly blocked: readonly Blocked[]
}

export function renamesIn(desired: readonly Desired[], actual: readonly Actual[], overwrite: boolean): Renames {
  const declared = new Set(desired.map(({ address }) => address))
  const live = actual.filter(isEntry).filter(({ deleted }) => !deleted)
  // A team's copy can outlive a rename, and does not mean that the old entry still exists.
  const stored = new Set(live.flatMap(({ address, metadata }) => (isCopy(metadata) ? [] : address)))
  const refusals = actual.filter((one) => one.kind === 'refusal')
  const leftAlone = new Set(refusals.flatMap((one) => one.leftAlone))
  const blocked = refusals.map((one) => one.blocked)
  for (const { kind, address, metadata, team, managed } of live) {
    const newId = metadata[RENAMING_TO]
    if (newId === undefined || !managed || isCopy(metadata)) continue
    const renamed = addressOf(kind, newId)
    const isCopied = live.some(
      (one) => one.address === renamed && one.team === team && isRenameTarget(one.metadata, idOf(address)),
    )
    if (!isCopied && (declared.has(address) || !declared.has(renamed) || stored.has(renamed))) continue
    leftAlone.add(address).add(renamed)
    const hint = `finish it with ${plenum(`rename ${visible([address, newId].map(shellQuote).join(' '))}`)}`
    blocked.push({ kind, address, text: `the rename to ${visible(newId)} is unfinished`, hint })
  }
  for (const { kind, address: renamed, managed, metadata, version, team } of live) {
    const oldId = metadata[RENAMED_FROM]
    if (oldId === undefined || leftAlone.has(renamed)) continue
    const address = addressOf(kind, oldId)
    if (!declared.has(address)) {
      if (!declared.has(renamed) || interruptedHistory(metadata, version) === undefined) continue
      // Honour the rename only if the old and new entries belong to the same team. Otherwise a team could forge rename
      // metadata to block the deletion of another team's entry.
      if (live.some((one) => one.address === address && one.team === team && !isCopy(one.metadata)))
        leftAlone.add(address)
    } else if (managed && !overwrite && !declared.has(renamed) && !stored.has(address)) {
      leftAlone.add(address).add(renamed)
      const text = `the entry was renamed to ${visible(idOf(renamed))}, but this plenum.yaml still has the old ID`
      const hint = `update your checkout, or undo the rename with ${plenum('rename')}. Passing --overwrite would delete the renamed entry`
      blocked.push({ kind, address, text, hint })
    }
  }
  return { leftAlone, blocked }
}
