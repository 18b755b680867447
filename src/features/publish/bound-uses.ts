/**
 * For each entry, the web UI's index lists the DAG code that uses the entry. This module limits the size of those
 * lists. Without a limit, a single helper module could link every DAG to every entry. Pure.
 */
import type { ComputedUses, EntryIndex, IndexedEntry, IndexedNeed, IndexedUse } from '../../hub/formats/entry-index.ts'

type BoundedUses = Pick<IndexedEntry, 'uses' | 'useTotals'>

const CERTAIN = { places: 50, names: 200 }
/**
 * How many code locations and DAG names to list for lookups that build an id at run time. The limits are low, because
 * one such lookup can match thousands of entries.
 */
const POSSIBLE = { places: 3, names: 10 }

/** All variables of a secret share one row of the index. */
export const OF_ENV_VAR = { places: 5, names: 20 }

const COMPUTED = { places: 20, names: 100 }
/**
 * The limits for the list of missing ids that DAGs look up. The list must stay small, because it is repeated in every
 * part of a large index.
 */
const MISSING = { ids: 100, places: 3, names: 3, idLength: 250 }

export function boundComputed(uses: readonly IndexedUse[], withPlaces: boolean): ComputedUses | undefined {
  if (uses.length === 0) return undefined
  const short = uses.map((use) => ({ ...use, dags: use.dags.slice(0, 5) }))
  return { count: uses.length, uses: withPlaces ? limited(short, COMPUTED) : [] }
}

export function boundMissing(needs: readonly IndexedNeed[]): EntryIndex['missing'] {
  const kept = needs.filter(({ id }) => id.length <= MISSING.idLength).slice(0, MISSING.ids)
  return {
    count: needs.length,
    ids: kept.map(({ kind, id, uses = [] }) => ({ kind, id, ...boundUses(uses, [], MISSING) })),
  }
}

export function boundUses(
  certain: readonly IndexedUse[],
  possible: readonly IndexedUse[],
  limits: { places: number; names: number } = CERTAIN,
): BoundedUses {
  const all = [...certain, ...possible]
  if (all.length === 0) return {}
  const uses = [
    ...limited(certain, limits),
    ...limited(possible, POSSIBLE).map((use) => ({ ...use, isPossible: true as const })),
  ]
  if (uses.length === all.length && namesIn(uses).length === namesIn(all).length) return { uses }
  const dags = new Set(namesIn(certain)).size
  return { uses, useTotals: { uses: all.length, dags, possibleDags: new Set(namesIn(all)).size - dags } }
}

function limited(uses: readonly IndexedUse[], { places, names }: typeof CERTAIN): IndexedUse[] {
  const kept: IndexedUse[] = []
  let left = names
  for (const use of uses.slice(0, places)) {
    // Stop once the limit on DAG names is reached. The remaining code locations would get an empty `dags` array, as if
    // no DAG used them.
    if (left <= 0) break
    kept.push({ ...use, dags: use.dags.slice(0, left) })
    left -= use.dags.length
  }
  return kept
}

function namesIn(uses: readonly IndexedUse[]): string[] {
  return uses.flatMap(({ dags }) => dags)
}
