/**
 * Simulates the lookups that Airflow code performs, before and after a change. Each process checks its secrets backend,
 * then its environment, then the database. `plenum adopt` and `plenum import finish` never make a change that alters
 * the result of a lookup. Pure.
 */
import { withoutEmptyFields } from '../../airflow/stored.ts'
import { connectionEnvName, type JsonObject, storedVariable, variableEnvName } from '../../airflow/index.ts'
import { readConnectionText } from '../read/written-connection.ts'
import { isSameJson, type Sensitive } from '../../base/sensitive/index.ts'

/** A value that code requests. An `environment` lookup reads the process environment directly. */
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
  /** The name of the compose service, or `Airflow`. */
  readonly name: string
  readonly runsDags: boolean
  /** The entries that the process's secrets backend can read. Empty if it has no secrets backend. */
  readonly backend: Store
  /** The IDs of the entries that the backend also finds under another spelling, by `caselessKey`. */
  readonly caseInsensitive?: ReadonlyMap<string, string> | undefined
  readonly environment: ReadonlyMap<string, Sensitive<string>>
  readonly database: Store
  /** Explains why the secrets backend may not find an entry. */
  readonly remark?: string
}

export interface LookupResult {
  readonly from: 'Vault' | 'the environment' | 'the database'
  readonly data: Sensitive<JsonObject>
}

export interface LookupChange extends Lookup {
  readonly change: 'lost' | 'gained' | 'replaced'
  /** A sentence that describes the change. Never contains a secret value. */
  readonly text: string
}

export function resultOf(process: AirflowProcess, { kind, id }: Lookup): LookupResult | undefined {
  const [exact, row] = [process.backend, process.database].map((store) => store.get(`${kind}:${id}`))
  const stored =
    exact ?? process.backend.get(`${kind}:${process.caseInsensitive?.get(caselessKey({ kind, id })) ?? id}`)
  if (stored !== undefined) return { from: 'Vault', data: stored }
  const data = fromEnvironment(process, { kind, id })
  if (data !== undefined) return { from: 'the environment', data }
  return row && { from: 'the database', data: row }
}

function fromEnvironment({ environment }: AirflowProcess, { kind, id }: Lookup): Sensitive<JsonObject> | undefined {
  const name = kind === 'environment' ? id : kind === 'connection' ? connectionEnvName(id) : variableEnvName(id)
  const text = environment.get(name)
  if (text === undefined) return undefined
  // Airflow accepts an empty string as the value of a variable, but not as a connection.
  if (kind !== 'connection') return storedVariable(text)
  if (text.reveal() === '') return undefined
  const read = readConnectionText(id, text)
  return read.kind === 'refused' ? storedVariable(text) : read.data
}

/**
 * Returns one change for each lookup whose result differs between `before` and `after`.
 *
 * The check is less strict for a process that runs no DAG code. Such a process may find a value that used to be
 * missing. It may also get a different value if the old one came from the database.
 */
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
    return {
      ...lookup,
      change: 'gained',
      text: `${name} currently cannot find ${what}, but would read it from ${is.from} after the change`,
    }
  }
  if (!old.runsDags && was.from === 'the database' && is !== undefined) return undefined
  const today = `${name} currently reads ${what} from ${was.from}`
  const why = now?.remark === undefined || lookup.kind === 'environment' ? '' : `: ${now.remark}`
  if (is === undefined)
    return { ...lookup, change: 'lost', text: `${today}, but would no longer find it after the change${why}` }
  if (was.data === is.data || isSameJson(was.data.reveal(), is.data.reveal())) return undefined
  return {
    ...lookup,
    change: 'replaced',
    text: `${today}, but would read a different value from ${is.from} after the change`,
  }
}

/** Whether these are copies of one value. They may differ in their empty fields. */
export function isSameData(one: Sensitive<JsonObject>, other: Sensitive<JsonObject>): boolean {
  return one === other || isSameJson(withoutEmptyFields(one.reveal()), withoutEmptyFields(other.reveal()))
}

/**
 * Returns a case-insensitive key for an entry, because Airflow reads both `my_db` and `My_DB` from AIRFLOW_CONN_MY_DB.
 */
export function caselessKey({ kind, id }: { readonly kind: string; readonly id: string }): string {
  return `${kind}:${id.toUpperCase()}`
}
