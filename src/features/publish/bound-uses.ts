/** Limits the uses in a row, because one helper module can tie every DAG to every entry. Pure. */
import type { IndexedEntry, IndexedUse } from '../../hub/entry-index.ts'

export type BoundedUses = Pick<IndexedEntry, 'uses' | 'useTotals'>

const CERTAIN = { places: 50, names: 200 }
/** One id that is built at run time can match thousands of entries. */
const POSSIBLE = { places: 3, names: 10 }

export function boundUses(certain: readonly IndexedUse[], possible: readonly IndexedUse[]): BoundedUses {
  const all = [...certain, ...possible]
  if (all.length === 0) return {}
  const uses = [
    ...limited(certain, CERTAIN),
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
    // Empty `dags` would say that no DAG includes the file.
    if (left <= 0) break
    kept.push({ ...use, dags: use.dags.slice(0, left) })
    left -= use.dags.length
  }
  return kept
}

function namesIn(uses: readonly IndexedUse[]): string[] {
  return uses.flatMap(({ dags }) => dags)
}
