/**
 * Finds a hub's declared entries by address, to look up where an imported object is in Vault and what plenum.yaml says
 * about it.
 */
import type { DeclaredEntry, Hub } from '../../hub/index.ts'
import { type Address, addressOf } from '../../core/plan/index.ts'

export type DeclaredEntries = ReadonlyMap<Address, DeclaredEntry>

export function declaredEntries({ entries }: Hub): DeclaredEntries {
  return new Map(entries.map((entry) => [addressOf(entry.kind, entry.id), entry]))
}
