/**
 * Finds entries that cannot be imported together: an id that has several values, or ids that cannot coexist in
 * plenum.yaml.
 *
 * Invariant: Plenum never guesses which value is correct. Either `--prefer` selects one, or the entry is skipped.
 * Airflow keeps reading a skipped entry from where it is stored now.
 */
import type { JsonObject } from '../../airflow/index.ts'
import { withoutEmptyFields } from '../../airflow/stored.ts'
import { flattenData } from '../../hub/index.ts'
import { type Fingerprint, type FingerprintKey, fingerprint, type Sensitive } from '../../base/sensitive/index.ts'
import type { Origin, SourceKind } from './found.ts'
import type { Declared, EntryKind } from './selection.ts'
import { groupBy } from '../../base/collections/groups.ts'
import { parentPaths } from '../../base/text/parent-paths.ts'

/**
 * An entry to compare with other entries that have the same id. One entry can have several `origins`, because its data
 * may be assembled from several imported values.
 */
export interface Comparable {
  readonly kind: EntryKind
  readonly id: string
  readonly data: Sensitive<JsonObject>
  readonly origins: readonly Origin[]
}

export type CollisionResult<T> =
  | { readonly kind: 'same'; readonly kept: readonly T[] }
  | {
      readonly kind: 'preferred'
      readonly kept: readonly T[]
      readonly left: readonly T[]
      readonly source: SourceKind
    }
  /** The values conflict. `fields` lists the names of the fields that differ. */
  | { readonly kind: 'different'; readonly fields: readonly string[] }

/**
 * Decides which entries to keep when several have the same id. More than one is kept only if their values are
 * identical, apart from empty fields.
 */
export function resolveCollision<T extends Comparable>(
  items: readonly T[],
  prefer: SourceKind | undefined,
  key: FingerprintKey,
): CollisionResult<T> {
  if (items.length === 1) return { kind: 'same', kept: items }
  const marks = new Map<T, Fingerprint>(
    items.map((item) => [item, fingerprint(item.data.map(withoutEmptyFields), key)]),
  )
  const marksOf = (some: readonly T[]): Set<Fingerprint | undefined> => new Set(some.map((item) => marks.get(item)))
  if (marksOf(items).size === 1) return { kind: 'same', kept: items }
  const preferred = items.filter(({ origins }) => origins.some(({ source }) => source === prefer))
  const wanted = marksOf(preferred)
  if (prefer !== undefined && wanted.size === 1) {
    const isKept = (item: T): boolean => wanted.has(marks.get(item))
    return {
      kind: 'preferred',
      kept: items.filter(isKept),
      left: items.filter((item) => !isKept(item)),
      source: prefer,
    }
  }
  return { kind: 'different', fields: differingFields(items, key) }
}

function differingFields(items: readonly Comparable[], key: FingerprintKey): string[] {
  const all = items.map(({ kind, data }) => {
    const fields = flattenData(kind, data.map(withoutEmptyFields))
    return new Map([...fields].map(([name, value]) => [name, fingerprint(value, key)]))
  })
  const names = new Set(all.flatMap((fields) => [...fields.keys()]))
  return [...names].filter((name) => new Set(all.map((fields) => fields.get(name))).size > 1).sort()
}

export interface IdConflict {
  /**
   * How the ids conflict. `case`: they differ only in case (`db` and `DB`). `path`: one is nested under another (`a/b`
   * and `a`).
   */
  readonly kind: 'case' | 'path'
  readonly others: readonly string[]
}

/** The ids under which an entry will be stored: its main id first, then any other capitalizations of that id. */
export interface Claim {
  readonly kind: EntryKind
  readonly ids: readonly string[]
}

/**
 * Returns the entries that cannot be imported because their ids conflict, keyed by `kind:id` (using each entry's main
 * id).
 *
 * If `db` and `DB` have different values, both are blocked. If both `a` and `a/b` exist, `a/b` is blocked. The
 * exception is an entry that plenum.yaml already declares, which always wins.
 */
export function idConflictsOf(
  claims: readonly Claim[],
  declared: ReadonlyMap<string, Declared>,
): ReadonlyMap<string, IdConflict> {
  const claimed = claims.map(({ kind, ids }) => ids.map((id) => addressOf({ kind, id })))
  const present = new Set(claimed.flat())
  const known = new Set([...present, ...declared.keys()])
  const byCase = groupBy(known, (address) => address.toLowerCase())
  const aboveDeclared = new Set([...declared.keys()].flatMap(parentPaths))
  const obstacles = new Map<string, IdConflict>()
  for (const own of claimed) {
    const [address = ''] = own
    // An entry that plenum.yaml already declares is never blocked. Service secrets cannot conflict at all. Their names
    // contain no `/`, so they cannot be nested. They may also differ only in case, because Airflow never uppercases
    // them.
    if (own.some((one) => declared.has(one)) || address.startsWith('secret:')) continue
    const twins = (byCase.get(address.toLowerCase()) ?? []).filter((one) => !own.includes(one))
    const higher = parentPaths(address).find((one) => known.has(one))
    if (twins.length > 0) obstacles.set(address, { kind: 'case', others: twins.map(idOf) })
    else if (higher !== undefined) obstacles.set(address, { kind: 'path', others: [idOf(higher)] })
    else if (aboveDeclared.has(address)) {
      const lower = [...declared.keys()].filter((one) => one.startsWith(`${address}/`))
      obstacles.set(address, { kind: 'path', others: lower.map(idOf) })
    }
  }
  return obstacles
}

export function addressOf({ kind, id }: Pick<Comparable, 'kind' | 'id'>): string {
  return `${kind}:${id}`
}

function idOf(address: string): string {
  return address.slice(address.indexOf(':') + 1)
}
