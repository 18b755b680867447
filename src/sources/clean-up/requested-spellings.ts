/** Finds the spellings in which code may ask for an id, because Vault finds only the exact one. Pure. */
import type { Use } from '../dags/index.ts'
import { type AskedSpellings, askedSpellings } from '../read/dag-spellings.ts'
import { matchesText } from '../read/patterns.ts'
import type { AirflowProcess, Lookup } from './lookups.ts'

export interface Asking {
  readonly code: readonly { readonly path: string; readonly text: string }[]
  readonly uses: readonly Use[]
  readonly processes: readonly Pick<AirflowProcess, 'environment'>[]
}

/** In doubt a spelling counts: one too many is an entry that nobody reads, and one too few fails a task. */
export function spellingsAsked(defined: readonly Lookup[], { code, uses, processes }: Asking): AskedSpellings {
  const ids = defined.map(({ id }) => id)
  const asked = new Map([...askedSpellings(code, ids)].map(([key, spellings]) => [key, new Map(spellings)]))
  const wanted = new Set(ids.map((id) => id.toUpperCase()))
  const add = (id: string, where: string): void => {
    const key = id.toUpperCase()
    if (wanted.has(key) && asked.get(key)?.has(id) !== true)
      asked.set(key, (asked.get(key) ?? new Map()).set(id, where))
  }
  for (const { kind, id, file } of uses) if (kind !== 'environment') add(id, file)
  // A setting such as AIRFLOW__LOGGING__REMOTE_LOG_CONN_ID, or a variable, may hold an id.
  for (const { environment } of processes)
    for (const [name, value] of environment) if (/CONN(?:ECTION)?(?:_ID|_NAME)?$/.test(name)) add(value.reveal(), name)
  const texts = new Map(code.map(({ path, text }) => [path, text]))
  const patterns = uses.filter(({ id }) => id.includes('*'))
  for (const { kind, id } of defined) {
    const isSpelled = asked.has(id.toUpperCase())
    // Hooks ask for their default connection without the code naming it.
    if (isSpelled && kind === 'connection' && /_default$/i.test(id)) add(id.toLowerCase(), 'Airflow')
    for (const use of patterns.filter((one) => one.kind === kind)) {
      // An id that is only handed on is written somewhere in its spelling, unless the code changes its case.
      const isHandedOn = isSpelled && !/[a-z]/i.test(use.id)
      const text = texts.get(use.file) ?? ''
      if (matchesText(use.id, id.toLowerCase()) && (!isHandedOn || /\.(?:lower|casefold)\b/.test(text)))
        add(id.toLowerCase(), use.file)
      if (matchesText(use.id, id.toUpperCase()) && (!isHandedOn || /\.upper\b/.test(text)))
        add(id.toUpperCase(), use.file)
    }
  }
  return asked
}

/** The variables that code may read from its environment by a computed name, such as `f"AIRFLOW_CONN_{name}"`. */
export function computedNames({ code, uses, processes }: Asking): Lookup[] {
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

/** The lookups of these ids in each spelling that is asked for, or else in their own. */
export function lookupsOf(defined: readonly Lookup[], asked: AskedSpellings): Lookup[] {
  return defined.flatMap(({ kind, id }) =>
    [...(asked.get(id.toUpperCase())?.keys() ?? [id])].map((spelled) => ({ kind, id: spelled })),
  )
}

/** The lookup of something that a source or Vault has, if Airflow can ask for it. */
export function lookupOf({ kind, id }: { readonly kind: string; readonly id: string }): Lookup[] {
  return kind === 'connection' || kind === 'variable' ? [{ kind, id }] : []
}
