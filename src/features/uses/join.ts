/** Joins what DAG code needs with what the project defines and Vault holds. Pure. */
import { fallsBackOnMachine, namesSecret, objectOfName, type Use } from '../../sources/dags/index.ts'
import type { Definition } from '../doctor/index.ts'
import { matchesText } from '../../sources/read/patterns.ts'
import { groupBy } from '../../base/collections/groups.ts'

export type Defined = Pick<Definition, 'kind' | 'id' | 'store'>

export interface Needed extends Pick<Use, 'kind' | 'id'> {
  /** docs/uses.md explains each. */
  readonly state: 'ok' | 'missing' | 'optional' | 'unused' | 'dynamic' | 'unknown'
  readonly definedIn: readonly Definition['store'][]
  readonly uses: readonly Omit<Use, 'kind' | 'id' | 'into' | 'keys'>[]
}

export interface Known {
  readonly definitions: readonly Defined[]
  /** Without a hub, Airflow's database may hold what no file shows. */
  readonly hasHub: boolean
  /** Vault should have been asked and was not, so the files alone prove nothing about it. Default false. */
  readonly isUnchecked?: boolean
  /** What is declared, and has no value in Vault. */
  readonly valueless: readonly Pick<Defined, 'kind' | 'id'>[]
}

const keyOf = ({ kind, id }: Pick<Use, 'kind' | 'id'>): string => `${kind} ${id}`

/** By kind and id. */
export function joinUses(all: readonly Use[], known: Known): Needed[] {
  const { definitions, hasHub, valueless, isUnchecked = false } = known
  const uses = all
    .map((use) => (use.kind === 'environment' ? { ...use, ...objectOfName(use.id) } : use))
    .filter(({ kind, id }) => kind !== 'environment' || namesSecret(id))
  const places = groupBy(uses, keyOf)
  // The environment answers for every spelling of an id.
  const spellings = groupBy(definitions, (one) => keyOf(one).toLowerCase())
  const exact = [...uses, ...definitions.filter(({ store }) => store !== 'environment')]
  const spelled = new Set(exact.map((one) => keyOf(one).toLowerCase()))
  const rows = new Map(
    [...exact, ...definitions.filter((one) => !spelled.has(keyOf(one)))].map((one) => [keyOf(one), one]),
  )
  const patterns = [...places.keys()].filter((key) => key.includes('*') && / .*[^\W_]/.test(key))
  const empty = new Set(valueless.map(keyOf))

  const stateOf = (row: Pick<Use, 'kind' | 'id'>, stores: Needed['definedIn']): Needed['state'] => {
    const key = keyOf(row)
    const here = places.get(key)
    if (here === undefined) return patterns.some((pattern) => matchesText(pattern, key)) ? 'dynamic' : 'unused'
    if (row.id.includes('*')) return 'dynamic'
    if (row.kind === 'environment') return 'unknown'
    if (stores.some((store) => store !== 'hub' || !(isUnchecked || empty.has(key))) || here.some(isCreation))
      return 'ok'
    if (fallsBackOnMachine(row.id) || here.every(({ hasDefault, by }) => hasDefault || by === 'Variable.delete'))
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

/** Whether an id that is built at run time may be this one. One without any fixed word says nothing. */
export function mayBe(pattern: string, id: string): boolean {
  return pattern.includes('*') && !isWhollyComputed(pattern) && matchesText(pattern, id)
}

export function isWhollyComputed(id: string): boolean {
  return id.includes('*') && !/[^\W_]/.test(id)
}

/** `Variable.update` needs the variable, and `Variable.delete` makes none. */
function isCreation({ how, by }: Use): boolean {
  return how === 'written' && !/^Variable\.(?:update|delete)$/.test(by)
}

function placeOf({ file, line, column, by, how, atParseTime, hasDefault, dags }: Use): Needed['uses'][number] {
  return { file, line, column, by, how, atParseTime, hasDefault, dags }
}
