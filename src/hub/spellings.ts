/** The entries that Plenum's backend also finds under another spelling. Mirrors `plenum_airflow/spellings.py`. Pure. */
import { wantsPlenumBackend } from '../airflow/settings.ts'
import { derived } from '../base/collections/derived.ts'
import type { DeclaredEntry, Hub } from './hub.ts'
import { entriesWith } from './pages.ts'

export interface Named {
  readonly kind: string
  readonly id: string
}

/** Empty with the provider's class, which knows only exact IDs. */
export function caseInsensitiveEntries(hub: Hub): DeclaredEntry[] {
  return wantsPlenumBackend(hub.airflow) ? entriesWith(hub, 'isCaseInsensitive') : []
}

const keyOf = ({ kind, id }: Named): string => `${kind}:${id}`

/** If several marked IDs differ only in case, the first one is used. */
const indexOf = derived((hub: Hub) => ({
  declared: new Set(hub.entries.map(keyOf)),
  marked: new Map(
    caseInsensitiveEntries(hub)
      .reverse()
      .map((entry) => [keyOf(entry).toUpperCase(), entry]),
  ),
}))

/** Returns the marked entry that an undeclared ID spells differently. It answers unless Vault has the exact ID. */
export function entryForSpelling(hub: Hub, asked: Named): DeclaredEntry | undefined {
  const { declared, marked } = indexOf(hub)
  return declared.has(keyOf(asked)) ? undefined : marked.get(keyOf(asked).toUpperCase())
}
