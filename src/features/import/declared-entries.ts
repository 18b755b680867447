/** Indexes a hub's declared entries by kind and id, to look up an imported entry's Vault path and declaration. */
import type { DeclaredEntry, Hub } from '../../hub/index.ts'
import { type Address, addressOf } from '../../core/plan/index.ts'

export type DeclaredEntries = ReadonlyMap<Address, DeclaredEntry>

export function declaredEntries({ entries }: Hub): DeclaredEntries {
  return new Map(entries.map((entry) => [addressOf(entry.kind, entry.id), entry]))
}
