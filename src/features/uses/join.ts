/** Matches the entries that DAG code uses with those defined in the project or stored in Vault. Pure. */
import { fallsBackToMachineIdentity, suggestsSecret, objectOfName, type Use } from '../../sources/dags/index.ts'
import type { Definition } from '../doctor/index.ts'
import { matchesText } from '../../sources/read/patterns.ts'
import type { Hub } from '../../hub/hub.ts'
import { entryForSpelling, type Named } from '../../hub/spellings.ts'
import { groupBy } from '../../base/collections/groups.ts'

export type Defined = Pick<Use, 'kind' | 'id'> & Pick<Definition, 'store'>

export interface Needed extends Pick<Use, 'kind' | 'id'> {
  /** The states are explained in docs/reference/entries.md#finding-the-entries-that-dags-use. */
  readonly state: 'ok' | 'missing' | 'optional' | 'unused' | 'dynamic' | 'unknown'
  readonly definedIn: readonly Definition['store'][]
  readonly uses: readonly Omit<Use, 'kind' | 'id' | 'into' | 'keys'>[]
}

export interface KnownDefinitions {
  readonly definitions: readonly Defined[]
  /**
   * Whether a plenum.yaml was found. Without one, the files are not a complete list of entries: others may exist in
   * Airflow's database.
   */
  readonly hasHub: boolean
  /** True if it is unknown which entries have a value, because Vault was not queried. Default false. */
  readonly isUnchecked?: boolean
  /** The entries that are declared but have no value in Vault. */
  readonly valueless: readonly Pick<Defined, 'kind' | 'id'>[]
  /** The variables that Airflow gets from service secrets. Whether they have values is not known here. */
  readonly envVars?: readonly { readonly name: string }[] | undefined
  /** An environment variable to list even if its name does not suggest a secret. */
  readonly asked?: string | undefined
}

const keyOf = ({ kind, id }: Named): string => `${kind} ${id}`

/** Counts a use of another spelling as a use of the entry that answers it. `stored` has the live entries in Vault. */
export function withEntryIds(uses: readonly Use[], hub: Hub, stored: readonly Named[]): Use[] {
  const exact = new Set(stored.map(keyOf))
  return uses.map((use) => {
    // A write goes to Airflow's database, under the ID as it is written.
    const entry = use.how === 'written' || exact.has(keyOf(use)) ? undefined : entryForSpelling(hub, use)
    return entry === undefined ? use : { ...use, id: entry.id }
  })
}

/** Returns one row per used or defined entry, sorted by kind and id. */
export function joinUses(all: readonly Use[], known: KnownDefinitions): Needed[] {
  const { definitions, hasHub, valueless, isUnchecked = false } = known
  const defined = new Set(definitions.map(keyOf))
  const isKnown = (use: Use): boolean => use.id === known.asked || defined.has(keyOf(use))
  const uses = all
    .map((use) => (use.kind === 'environment' ? { ...use, ...objectOfName(use.id) } : use))
    .filter((use) => use.kind !== 'environment' || suggestsSecret(use.id) || isKnown(use))
  const places = groupBy(uses, keyOf)
  // An environment variable matches an id regardless of case.
  const spellings = groupBy(definitions, (one) => keyOf(one).toLowerCase())
  const exact = [...uses, ...definitions.filter(({ store }) => store !== 'environment')]
  const spelled = new Set(exact.map((one) => keyOf(one).toLowerCase()))
  const rows = new Map(
    [...exact, ...definitions.filter((one) => !spelled.has(keyOf(one)))].map((one) => [keyOf(one), one]),
  )
  const patterns = [...places.keys()].filter((key) => key.includes('*') && / .*[^\W_]/.test(key))
  const listed = new Set(known.envVars?.flatMap(({ name }) => objectOfName(name) ?? []).map(keyOf))
  const empty = new Set(valueless.map(keyOf))

  const stateOf = (row: Pick<Use, 'kind' | 'id'>, stores: Needed['definedIn']): Needed['state'] => {
    const key = keyOf(row)
    const here = places.get(key)
    if (here === undefined) return patterns.some((pattern) => matchesText(pattern, key)) ? 'dynamic' : 'unused'
    if (row.id.includes('*')) return 'dynamic'
    if (row.kind === 'environment' && stores.length === 0) return 'unknown'
    if (listed.has(key.toLowerCase()) && stores.every((store) => store === 'environment')) return 'unknown'
    if (stores.some((store) => store !== 'hub' || !(isUnchecked || empty.has(key))) || here.some(isCreation))
      return 'ok'
    if (
      fallsBackToMachineIdentity(row.id) ||
      here.every(({ hasDefault, by }) => hasDefault || by === 'Variable.delete')
    )
      return 'optional'
    return hasHub && !isUnchecked ? 'missing' : 'unknown'
  }
  return [...rows]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, { kind, id }]) => {
      const own = spellings.get(key.toLowerCase())?.filter((one) => one.id === id || one.store === 'environment')
      const definedIn = [...new Set(own?.map(({ store }) => store))]
      return { kind, id, state: stateOf({ kind, id }, definedIn), definedIn, uses: places.get(key)?.map(placeOf) ?? [] }
    })
}

/**
 * Checks whether `id` matches `pattern`, which describes an id that DAG code builds at run time. A pattern without a
 * literal word would match almost anything, so the result for such a pattern is false.
 */
export function mayMatchId(pattern: string, id: string): boolean {
  return pattern.includes('*') && !isWhollyComputed(pattern) && matchesText(pattern, id)
}

export function isWhollyComputed(id: string): boolean {
  return id.includes('*') && !/[^\W_]/.test(id)
}

/** Returns the places where DAG code writes a variable that Vault has. The write goes to the database, which tasks read last. */
export function hiddenWrites({ kind, definedIn, uses }: Needed): Needed['uses'] {
  const isHidden = kind === 'variable' && (definedIn.includes('vault') || definedIn.includes('hub'))
  return isHidden ? uses.filter(({ how }) => how === 'written') : []
}

/**
 * Checks whether this call in DAG code creates the entry. `Variable.update` and `Variable.delete` modify variables but
 * never create one.
 */
function isCreation({ how, by }: Use): boolean {
  return how === 'written' && !/^Variable\.(?:update|delete)$/.test(by)
}

function placeOf({ file, line, column, by, how, atParseTime, hasDefault, dags }: Use): Needed['uses'][number] {
  return { file, line, column, by, how, atParseTime, hasDefault, dags }
}
