/** Groups a hub's recent changes by the command that made them. Pure. */
import type { RecentChange } from '../../src/features/ui/routes/list.ts'
import { MINUTE } from '../format.ts'

type Change = RecentChange & { readonly env: string }

/** A group of related changes, newest first. */
export type Batch = readonly [Change, ...Change[]]

/** Two writes can be attributed to the same command only if they are at most this far apart. */
const MAX_GAP = 2 * MINUTE
/**
 * A command's changes are collapsed into one batch only if they affect at least this many entries. Otherwise each
 * change is listed separately, with its changed fields.
 */
const MIN_BATCH = 4

/**
 * Returns the changes in batches, newest first. A batch is what one user changed with one command (such as an apply) in
 * one environment.
 */
export function recentChanges(changes: readonly Change[]): Batch[] {
  const runs: [Change, ...Change[]][] = []
  const open = new Map<string, Change[]>()
  for (const change of changes.toSorted((a, b) => b.at - a.at)) {
    const key = JSON.stringify([change.env, change.by, change.via, change.action === 'deleted'])
    const run = open.get(key)
    if (run !== undefined && (run.at(-1)?.at ?? Infinity) - change.at <= MAX_GAP) run.push(change)
    else {
      const begun: [Change] = [change]
      runs.push(begun)
      open.set(key, begun)
    }
  }
  return runs
    .flatMap((run): Batch[] => (entriesOf(run).length < MIN_BATCH ? run.map((one) => [one]) : [run]))
    .sort((a, b) => b[0].at - a[0].at)
}

/**
 * Returns the entries in a batch, without duplicates. Duplicates occur because `plenum promote` writes several versions
 * of the same entry.
 */
export function entriesOf(batch: Batch): Change[] {
  return [...new Map(batch.toReversed().map((one) => [`${one.kind} ${one.id} ${one.project}`, one])).values()]
}
