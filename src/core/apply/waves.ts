/**
 * Sorts entries into batches ("waves") that are written one after another. An entry that copies a value is written in a
 * later wave than the source of that value. Order within a wave does not matter.
 *
 * Planning rejects circular references. If a cycle did reach this code, its last reference would be ignored for
 * sorting. Resolving that reference would then fail, because its source would not exist yet.
 */
import type { ResolvedEntry } from '../../hub/index.ts'
import type { Address, Change } from '../plan/index.ts'

/** Maps each entry to the entries in the same plan that it copies values from. */
export type Sources = ReadonlyMap<Address, readonly Address[]>

export function sourcesOf(changes: readonly Change[], resolved: ReadonlyMap<Address, ResolvedEntry>): Sources {
  const changing = new Map<string, Address>()
  for (const { address } of changes) {
    const path = resolved.get(address)?.entry.path
    if (path !== undefined) changing.set(path, address)
  }
  return new Map(
    changes.map(({ address }) => {
      const fields = [...(resolved.get(address)?.fields.values() ?? [])]
      const paths = fields.map((field) => (field.kind === 'vault' ? changing.get(field.path) : undefined))
      return [address, paths.filter((source): source is Address => source !== undefined && source !== address)] as const
    }),
  )
}

export function inWaves(changes: readonly Change[], sources: Sources): Change[][] {
  const depths = new Map<Address, number>()
  function depthOf(address: Address): number {
    const known = depths.get(address)
    if (known !== undefined) return known
    depths.set(address, 0)
    const depth = Math.max(0, ...(sources.get(address) ?? []).map((source) => depthOf(source) + 1))
    depths.set(address, depth)
    return depth
  }
  const waves: Change[][] = []
  for (const change of changes) {
    const depth = depthOf(change.address)
    while (waves.length <= depth) waves.push([])
    waves[depth]?.push(change)
  }
  return waves
}
