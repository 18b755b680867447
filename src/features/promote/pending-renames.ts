/** Finds the renames that must be run in the target before the renamed entries can be promoted. Pure. */
import { shellQuote } from '../../airflow/index.ts'
import { type Entry, isLive } from '../../core/entries/entry.ts'
import { type Address, addressOf } from '../../core/plan/index.ts'
import { type CustomMetadata, isRenameTarget, RENAMED_FROM, RENAMING_TO } from '../../hub/formats/marks.ts'
import { lastPromotion } from './record.ts'
import type { Side } from './side.ts'
import { commandLine } from '../../base/findings/command-line.ts'

/** Returns the `plenum rename` command that each entry is waiting for. */
export function pendingRenames(from: Side, to: Side): Map<Address, string> {
  const pending = new Map<Address, string>()
  const marksOf = ({ stored }: Entry): CustomMetadata => (stored && isLive(stored) ? stored.customMetadata : {})
  const inTarget = ({ kind, project }: Entry, id: string): Entry | undefined =>
    to.byAddress.get(addressOf(kind, id))?.find((one) => one.project === project && isLive(one.stored))
  const add = ({ kind, id }: Entry, newId: string): void => {
    const command = commandLine(`rename ${shellQuote(addressOf(kind, id))} ${shellQuote(newId)}`, to.environment)
    pending.set(addressOf(kind, id), command).set(addressOf(kind, newId), command)
  }
  // Interrupted in the target.
  for (const old of to.entries.values()) {
    const newId = marksOf(old)[RENAMING_TO]
    if (newId === undefined) continue
    const copy = inTarget(old, newId)
    if (copy === undefined ? old.declared === undefined : isRenameTarget(marksOf(copy), old.id)) add(old, newId)
  }
  // Declared, but not applied to the target yet.
  for (const { kind, id, formerIds = [] } of to.hub.entries) {
    const live = (one: string) => to.byAddress.get(addressOf(kind, one))?.find(({ stored }) => isLive(stored))
    const [old] = formerIds.flatMap((one) => live(one) ?? [])
    if (old !== undefined && live(id) === undefined) add(old, id)
  }
  // An undeclared entry that was renamed in the source, while the values entered for the target are under the old id.
  for (const entry of from.entries.values()) {
    const oldId = marksOf(entry)[RENAMED_FROM]
    const old = oldId === undefined ? undefined : inTarget(entry, oldId)
    if (old === undefined || old.declared !== undefined || inTarget(entry, entry.id) !== undefined) continue
    const { kept = [], entered = [] } = lastPromotion(marksOf(old)) ?? {}
    if (kept.length + entered.length > 0) add(old, entry.id)
  }
  return pending
}
