/**
 * Replays Airflow's lookups from the code's side, before and after a change: each process asks its secrets backend, then
 * its environment, then the database. `plenum adopt` and `plenum import --finish` make no change that alters a result.
 * Pure.
 */
import { connectionEnvName, type JsonObject, storedVariable, variableEnvName } from '../../airflow/index.ts'
import { readConnectionText } from '../read/written-connection.ts'
import { canonicalJson, type Sensitive } from '../../base/sensitive/index.ts'

/** What code asks for. An `environment` lookup reads the process's environment directly. */
export interface Lookup {
  readonly kind: 'connection' | 'variable' | 'environment'
  readonly id: string
}

/** Connections and variables in their stored form, by `kind:id`. */
export type Store = ReadonlyMap<string, Sensitive<JsonObject>>

export function storeOf(
  all: readonly { readonly kind: string; readonly id: string; readonly data: Sensitive<JsonObject> }[],
): Store {
  return new Map(all.map(({ kind, id, data }) => [`${kind}:${id}`, data]))
}

export interface AirflowProcess {
  /** The compose service, or `Airflow`. */
  readonly name: string
  readonly runsDags: boolean
  /** Empty if it has no secrets backend. */
  readonly backend: Store
  readonly environment: ReadonlyMap<string, Sensitive<string>>
  readonly database: Store
  /** Why its backend may lack an entry. */
  readonly remark?: string
}

export interface LookupResult {
  readonly from: 'Vault' | 'the environment' | 'the database'
  readonly data: Sensitive<JsonObject>
}

export interface LookupChange extends Lookup {
  readonly change: 'lost' | 'gained' | 'replaced'
  /** A sentence without a value. */
  readonly text: string
}

export function resultOf(process: AirflowProcess, { kind, id }: Lookup): LookupResult | undefined {
  const [stored, row] = [process.backend, process.database].map((store) => store.get(`${kind}:${id}`))
  if (stored !== undefined) return { from: 'Vault', data: stored }
  const data = fromEnvironment(process, { kind, id })
  if (data !== undefined) return { from: 'the environment', data }
  return row && { from: 'the database', data: row }
}

function fromEnvironment({ environment }: AirflowProcess, { kind, id }: Lookup): Sensitive<JsonObject> | undefined {
  const name = kind === 'environment' ? id : kind === 'connection' ? connectionEnvName(id) : variableEnvName(id)
  const text = environment.get(name)
  if (text === undefined) return undefined
  // An empty string is a value for a variable, but not for a connection.
  if (kind !== 'connection') return storedVariable(text)
  if (text.reveal() === '') return undefined
  const read = readConnectionText(id, text)
  return read.kind === 'refused' ? storedVariable(text) : read.data
}

/** One for each lookup with another result. A process that runs no DAG code only has to keep what it was given. */
export function lookupChanges(
  lookups: readonly Lookup[],
  before: readonly AirflowProcess[],
  after: readonly AirflowProcess[],
): LookupChange[] {
  const distinct = new Map(lookups.map(({ kind, id }) => [`${kind}:${id}`, { kind, id }]))
  const now = new Map(after.map((process) => [process.name, process]))
  const ordered = before.toSorted((a, b) => Number(b.runsDags) - Number(a.runsDags))
  return [...distinct.values()].flatMap((lookup) =>
    ordered.flatMap((old) => changeIn(old, now.get(old.name), lookup) ?? []).slice(0, 1),
  )
}

function changeIn(old: AirflowProcess, now: AirflowProcess | undefined, lookup: Lookup): LookupChange | undefined {
  const [was, is] = [resultOf(old, lookup), now && resultOf(now, lookup)]
  const { name } = old
  const what = `the ${lookup.kind === 'environment' ? 'environment variable' : lookup.kind} ${lookup.id}`
  if (was === undefined) {
    if (is === undefined || !old.runsDags) return undefined
    return { ...lookup, change: 'gained', text: `${name} does not get ${what} today, and would get it from ${is.from}` }
  }
  if (!old.runsDags && was.from === 'the database' && is !== undefined) return undefined
  const today = `${name} gets ${what} from ${was.from} today`
  const why = now?.remark === undefined || lookup.kind === 'environment' ? '' : `: ${now.remark}`
  if (is === undefined) return { ...lookup, change: 'lost', text: `${today}, and would no longer find it${why}` }
  if (isSameData(was.data, is.data)) return undefined
  return { ...lookup, change: 'replaced', text: `${today}, and would get another value from ${is.from}` }
}

export function isSameData(one: Sensitive<JsonObject>, other: Sensitive<JsonObject>): boolean {
  return one === other || canonicalJson(one.reveal()) === canonicalJson(other.reveal())
}

/** The same for all spellings of an id, because one environment variable serves them all. */
export function caselessKey({ kind, id }: { readonly kind: string; readonly id: string }): string {
  return `${kind}:${id.toUpperCase()}`
}
