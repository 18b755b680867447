/**
 * Finds how code capitalizes each connection id and variable key, such as `my_db` or `MY_DB`. Vault lookups are
 * case-sensitive, so each spelling needs its own entry. Pure.
 */
import type { Use } from '../dags/index.ts'
import { type DagSpellings, findDagSpellings } from '../read/dag-spellings.ts'
import { matchesText } from '../read/patterns.ts'
import type { AirflowProcess, Lookup } from './lookups.ts'

export interface LookupContext {
  readonly code: readonly { readonly path: string; readonly text: string }[]
  readonly uses: readonly Use[]
  readonly processes: readonly Pick<AirflowProcess, 'environment'>[]
}

/**
 * Returns the spellings of each id that code may request, such as `my_db` and `MY_DB`. When in doubt, a spelling is
 * included. An extra spelling only creates an unused entry in Vault, but a missing spelling makes a task fail.
 */
export function requestedSpellings(defined: readonly Lookup[], { code, uses, processes }: LookupContext): DagSpellings {
  const ids = defined.map(({ id }) => id)
  const asked = new Map([...findDagSpellings(code, ids)].map(([key, spellings]) => [key, new Map(spellings)]))
  const wanted = new Set(ids.map((id) => id.toUpperCase()))
  const add = (id: string, where: string): void => {
    const key = id.toUpperCase()
    if (wanted.has(key) && asked.get(key)?.has(id) !== true)
      asked.set(key, (asked.get(key) ?? new Map()).set(id, where))
  }
  for (const { kind, id, file } of uses) if (kind !== 'environment') add(id, file)
  // A connection id may also be the value of an environment variable, such as AIRFLOW__LOGGING__REMOTE_LOG_CONN_ID.
  for (const { environment } of processes)
    for (const [name, value] of environment) if (/CONN(?:ECTION)?(?:_ID|_NAME)?$/.test(name)) add(value.reveal(), name)
  const texts = new Map(code.map(({ path, text }) => [path, text]))
  const patterns = uses.filter(({ id }) => id.includes('*'))
  for (const { kind, id } of defined) {
    const isSpelled = asked.has(id.toUpperCase())
    // Hooks request their default connection even if the code never mentions it.
    if (isSpelled && kind === 'connection' && /_default$/i.test(id)) add(id.toLowerCase(), 'Airflow')
    for (const use of patterns.filter((one) => one.kind === kind)) {
      // A call such as `Variable.get(name)` could request any id. If the code spells out this entry's id elsewhere,
      // assume that the call uses the same spelling. Add another spelling only if the file converts case, as with
      // `.lower()`.
      const isPassedThrough = isSpelled && !/[a-z]/i.test(use.id)
      const text = texts.get(use.file) ?? ''
      if (matchesText(use.id, id.toLowerCase()) && (!isPassedThrough || /\.(?:lower|casefold)\b/.test(text)))
        add(id.toLowerCase(), use.file)
      if (matchesText(use.id, id.toUpperCase()) && (!isPassedThrough || /\.upper\b/.test(text)))
        add(id.toUpperCase(), use.file)
    }
  }
  return asked
}

/** Returns the environment variables that code may read by a computed name, such as `f"AIRFLOW_CONN_{name}"`. */
export function computedNames({ code, uses, processes }: LookupContext): Lookup[] {
  const patterns = [
    ...uses.flatMap(({ kind, id, how }) =>
      kind === 'environment' && how !== 'written' && /\*/.test(id) && /[a-z]/i.test(id) ? id : [],
    ),
    ...code
      .flatMap(({ text }) => text.match(/\bAIRFLOW_(?:CONN|VAR)_(?:\w*_)?(?!\w)/g) ?? [])
      .map((start) => `${start}*`),
  ]
  const names = new Set(processes.flatMap(({ environment }) => [...environment.keys()]))
  const distinct = [...new Set(patterns)]
  return [...names].flatMap((id) => (distinct.some((one) => matchesText(one, id)) ? { kind: 'environment', id } : []))
}

/**
 * Returns one lookup for each spelling of an id that the code uses, such as `my_db` and `MY_DB`. An id that the code
 * never mentions keeps its spelling from `defined`.
 */
export function lookupsOf(defined: readonly Lookup[], asked: DagSpellings): Lookup[] {
  return defined.flatMap(({ kind, id }) =>
    [...(asked.get(id.toUpperCase())?.keys() ?? [id])].map((spelled) => ({ kind, id: spelled })),
  )
}

/**
 * Returns a list with one lookup for a connection or variable. Returns an empty list for any other kind of entry,
 * because Airflow cannot look it up.
 */
export function lookupOf({ kind, id }: { readonly kind: string; readonly id: string }): Lookup[] {
  return kind === 'connection' || kind === 'variable' ? [{ kind, id }] : []
}
