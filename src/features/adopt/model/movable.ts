/**
 * Decides which of the values in the sources may go to Vault. Vault comes first in every lookup of every service, so a
 * value may go there only if it is the one that each of them gets today. Pure.
 */
import {
  type AirflowProcess,
  caselessKey,
  isSameData,
  lookupChanges,
  resultOf,
} from '../../../sources/clean-up/index.ts'
import { type CodeFile, objectOfName, type Use } from '../../../sources/dags/index.ts'
import type { FoundEntry } from '../../../sources/read/index.ts'
import { matchesText } from '../../../sources/read/patterns.ts'

/** A connection or variable that stays where it is. */
export interface Held {
  readonly kind: Use['kind']
  readonly id: string
  readonly where: string
  /** `differs` needs a decision of the user, and `unchecked` needs the database. The others are right as they are. */
  readonly reason: 'differs' | 'unused' | 'unchecked' | 'environment' | 'shell' | 'written' | 'in-vault'
  readonly text: string
}

export interface Today {
  readonly processes: readonly AirflowProcess[]
  readonly uses: readonly Use[]
  /** Code and commands, which may set a variable of Airflow's environment while they run. */
  readonly scripts: readonly CodeFile[]
  /** Whether the calling shell has a value for this variable. */
  readonly isInShell: (name: string) => boolean
  /** Whether it only stands for a row of the database, which was not read and may have another value. */
  readonly isUnchecked: (found: FoundEntry) => boolean
}

/** A value that loses against another one of its id is neither movable nor held: Airflow never sees it. */
export function movableOf(found: readonly FoundEntry[], today: Today): { movable: Set<FoundEntry>; held: Held[] } {
  const movable = new Set<FoundEntry>()
  const held = new Map<string, Held>()
  const setters = settersIn(today.scripts)
  for (const one of found) {
    const reason = whyHeld(one, today, setters.get(caselessKey(one)))
    if (reason === undefined) movable.add(one)
    else if (one.kind !== 'name' && one.kind !== 'secret' && held.get(caselessKey(one))?.reason !== 'differs')
      held.set(caselessKey(one), { kind: one.kind, id: one.id, where: one.origin.where, ...reason })
  }
  for (const one of movable) held.delete(caselessKey(one))
  return { movable, held: [...held.values()] }
}

/** By `caselessKey`, the file that assigns to the environment variable of a connection or variable. */
function settersIn(scripts: readonly CodeFile[]): Map<string, string> {
  const pattern = /\bexport +["']?(AIRFLOW_\w+)=|environ\[["'](AIRFLOW_\w+)["']\] *=(?!=)/g
  return new Map(
    scripts.flatMap(({ path, text }) =>
      [...text.matchAll(pattern)]
        .flatMap(([, exported, assigned]) => objectOfName(exported ?? assigned ?? '') ?? [])
        .map((object) => [caselessKey(object), path] as const),
    ),
  )
}

function whyHeld(
  found: FoundEntry,
  { processes, uses, isInShell, isUnchecked }: Today,
  setter: string | undefined,
): Pick<Held, 'reason' | 'text'> | undefined {
  const { kind, id, data, fromShell = [] } = found
  const unset = fromShell.filter((name) => !isInShell(name))
  if (unset.length > 0)
    return {
      reason: 'shell',
      text: 'it uses a default, which the shell can replace at each start. Set the variable in .env, and adopt moves it',
    }
  if (kind === 'name' || kind === 'secret') return undefined
  if (setter !== undefined)
    return { reason: 'written', text: `${setter} sets it in the environment, and Vault would hide that value` }
  const results = processes.flatMap((process) => resultOf(process, { kind, id }) ?? [])
  if (results.length === 0) return { reason: 'unused', text: 'no Airflow service gets it from there' }
  const backend = new Map([[`${kind}:${id}`, data]])
  const after = processes.map((process) => ({ ...process, backend }))
  const [change] = lookupChanges([{ kind, id }], processes, after)
  if (change !== undefined) {
    if (results.some((one) => isSameData(one.data, data))) return { reason: 'differs', text: change.text }
    return results.every(({ from }) => from === 'Vault')
      ? { reason: 'in-vault', text: 'Airflow gets another value from Vault; --overwrite replaces that one' }
      : { reason: 'unused', text: 'Airflow gets another value, from a place that it asks first' }
  }
  if (isUnchecked(found) && results.some(({ from }) => from === 'the database'))
    return { reason: 'unchecked', text: "Airflow's database was not read, and may have newer values" }
  const writer = uses.find((use) => use.kind === kind && use.how === 'written' && matchesText(use.id, id))
  return writer !== undefined && results.some(({ from }) => from === 'the database')
    ? { reason: 'written', text: `${writer.file} writes it to the database, and Vault would hide each new value` }
    : undefined
}
