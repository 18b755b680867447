/** The recent changes of a hub, from the versions of its entries. Pure. */
import { describeFields, describeVia } from '../../src/hub/change-authors.ts'
import { MINUTE } from '../words.ts'
import type { Entry, History, Written } from './entry.ts'

export interface Change {
  readonly env: string
  readonly entry: Entry
  readonly action: 'created' | 'changed' | 'deleted'
  readonly at: number
  readonly by: string
  /** The command. Empty, like `by` and `fields`, if it was not recorded. */
  readonly via: string
  readonly fields: string
}

/** Newest first. */
export type Batch = readonly [Change, ...Change[]]

/** The longest pause between two writes of one command. */
const MAX_GAP = 2 * MINUTE
/** Fewer changes stay separate, so that each shows its fields. */
const MIN_BATCH = 4

interface Versioned {
  readonly env: string
  readonly entry: Entry
  readonly history?: History | undefined
}

/** Newest first. What one person did with one command in one environment, such as an apply, is one batch. */
export function recentChanges(items: readonly Versioned[]): Batch[] {
  const runs: [Change, ...Change[]][] = []
  const open = new Map<string, Change[]>()
  for (const change of items.flatMap(changesOf).sort((a, b) => b.at - a.at)) {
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

/** Each once, because a promotion writes several versions of an entry. */
export function entriesOf(batch: Batch): Entry[] {
  return [...new Set(batch.map(({ entry }) => entry))]
}

function changesOf({ env, entry, history }: Versioned): Change[] {
  const change = (action: Change['action'], { at, by = '', reported }: Written): Change => ({
    env,
    entry,
    action,
    at,
    by,
    via: reported?.via === undefined ? '' : describeVia(reported),
    fields: action === 'changed' && reported?.fields?.length ? describeFields(reported, 4) : '',
  })
  const writes = history?.versions.map((version) => change(version.number === 1 ? 'created' : 'changed', version)) ?? []
  return history?.deletion ? [change('deleted', history.deletion), ...writes] : writes
}
