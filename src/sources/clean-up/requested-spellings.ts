/** Finds the capitalizations in which code may request an id, because Vault lookups are case-sensitive. Pure. */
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
 * Returns the capitalizations in which code may request each id, such as `my_db` and `MY_DB`. Uncertain ones are
 * included: an unnecessary one merely creates an unused entry, whereas a missing one makes a task fail.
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
  // An id may also appear in a setting such as AIRFLOW__LOGGING__REMOTE_LOG_CONN_ID, or in a variable.
  for (const { environment } of processes)
    for (const [name, value] of environment) if (/CONN(?:ECTION)?(?:_ID|_NAME)?$/.test(name)) add(value.reveal(), name)
  const texts = new Map(code.map(({ path, text }) => [path, text]))
  const patterns = uses.filter(({ id }) => id.includes('*'))
  for (const { kind, id } of defined) {
    const isSpelled = asked.has(id.toUpperCase())
    // Hooks request their default connection even if the code never mentions it.
    if (isSpelled && kind === 'connection' && /_default$/i.test(id)) add(id.toLowerCase(), 'Airflow')
    for (const use of patterns.filter((one) => one.kind === kind)) {
      // A lookup such as `Variable.get(name)` may simply forward an id that is written out elsewhere in the code. It
      // then needs no additional spelling, unless the file changes the id's case.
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
 * Returns a lookup for each capitalization in which the code requests an id. If the code never requests an id, the id
 * is looked up as it is defined.
 */
export function lookupsOf(defined: readonly Lookup[], asked: DagSpellings): Lookup[] {
  return defined.flatMap(({ kind, id }) =>
    [...(asked.get(id.toUpperCase())?.keys() ?? [id])].map((spelled) => ({ kind, id: spelled })),
  )
}

/** Returns the lookup for a connection or variable, and an empty list for kinds that Airflow cannot look up. */
export function lookupOf({ kind, id }: { readonly kind: string; readonly id: string }): Lookup[] {
  return kind === 'connection' || kind === 'variable' ? [{ kind, id }] : []
}
