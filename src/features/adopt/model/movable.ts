/**
 * Decides which values can be moved to Vault. Every Airflow service checks Vault first, so a value in Vault applies to
 * all services. A value is therefore moved only if all services already see that same value. Pure.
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
import { plenum } from '../../../base/findings/command-line.ts'
import type { RowUse } from '../../doctor/index.ts'
import { writerOf } from './row-users.ts'

/** A connection or variable that is not moved to Vault. */
export interface UnmovedEntry {
  readonly kind: Use['kind']
  readonly id: string
  readonly where: string
  /**
   * Why the value is not moved. For `differs`, the user must choose a value. For `unchecked`, Plenum must first read
   * Airflow's database. The other reasons need no action.
   */
  readonly reason: 'differs' | 'unused' | 'unchecked' | 'environment' | 'shell' | 'written' | 'in-vault' | 'spelling'
  readonly text: string
}

export interface CurrentState {
  readonly processes: readonly AirflowProcess[]
  readonly uses: readonly RowUse[]
  /** Code and commands that may set one of Airflow's environment variables at run time. */
  readonly scripts: readonly CodeFile[]
  /** Whether the entry's secret is the default for a variable that is not set. */
  readonly isOnlyDefault: (found: FoundEntry) => boolean
  /**
   * Whether the entry is a copy of a database row that Plenum could not check. The row may have changed since the copy
   * was made.
   */
  readonly isUnchecked: (found: FoundEntry) => boolean
  /** Returns the IDs under which code may look up an entry from a variable, and that plenum.yaml does not declare. */
  readonly newSpellings: (found: FoundEntry) => readonly string[]
  /** Returns the ID that plenum.yaml declares for an entry from a variable, whose name does not show the case. */
  readonly declaredId?: (found: FoundEntry) => string | undefined
}

/**
 * Splits the values into those that can move to Vault and those that must stay. Values that Airflow never sees, because
 * another source overrides them, are dropped from the result.
 */
export function movableOf(
  found: readonly FoundEntry[],
  today: CurrentState,
): { movable: Set<FoundEntry>; held: UnmovedEntry[] } {
  const movable = new Set<FoundEntry>()
  const held = new Map<string, UnmovedEntry>()
  const setters = settersIn(today.scripts)
  for (const one of found) {
    const reason = whyHeld({ ...one, id: today.declaredId?.(one) ?? one.id }, today, setters.get(caselessKey(one)))
    if (reason === undefined) movable.add(one)
    else if (one.kind !== 'name' && one.kind !== 'secret' && held.get(caselessKey(one))?.reason !== 'differs')
      held.set(caselessKey(one), { kind: one.kind, id: one.id, where: one.origin.where, ...reason })
  }
  for (const one of movable) held.delete(caselessKey(one))
  return { movable, held: [...held.values()] }
}

/** Finds the scripts that set AIRFLOW_CONN_* or AIRFLOW_VAR_*. Maps each entry's `caselessKey` to the script's path. */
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
  { processes, uses, isOnlyDefault, isUnchecked, newSpellings, declaredId }: CurrentState,
  setter: string | undefined,
): Pick<UnmovedEntry, 'reason' | 'text'> | undefined {
  const { kind, id, data } = found
  if (isOnlyDefault(found))
    return {
      reason: 'shell',
      text: `the value is only a default, which the shell can override each time Airflow starts. Set the variable in .env so that ${plenum('adopt')} can move it`,
    }
  if (kind === 'name' || kind === 'secret') return undefined
  if (setter !== undefined)
    return {
      reason: 'written',
      text: `${setter} sets this entry through an environment variable, and a value in Vault would override that variable`,
    }
  const results = processes.flatMap((process) => resultOf(process, { kind, id }) ?? [])
  if (results.length === 0) return { reason: 'unused', text: 'no Airflow service reads the value from this source' }
  const backend = new Map([[`${kind}:${id}`, data]])
  const after = processes.map((process) => ({ ...process, backend }))
  const [change] = lookupChanges([{ kind, id }], processes, after)
  if (change !== undefined) {
    if (results.some((one) => isSameData(one.data, data))) return { reason: 'differs', text: change.text }
    return results.every(({ from }) => from === 'Vault')
      ? {
          reason: 'in-vault',
          text: 'Airflow already gets a different value from Vault, so this copy is unused. Only if the copy is the right one, pass --overwrite',
        }
      : { reason: 'unused', text: 'Airflow gets a different value from a source with higher precedence' }
  }
  const spellings = newSpellings(found)
  if (spellings.length > 1)
    return {
      reason: 'spelling',
      text: `code may look it up as ${spellings.join(' or ')}, which would be separate entries in Vault. Write the ID in quotes in the code, with one spelling`,
    }
  if (isUnchecked(found) && results.some(({ from }) => from === 'the database'))
    return { reason: 'unchecked', text: "Airflow's database was not read, and may have newer values" }
  const isRow = results.some(({ from }) => from === 'the database')
  const isMoved = !isRow && (results.some(({ from }) => from === 'Vault') || declaredId?.(found) !== undefined)
  const writer = isMoved ? undefined : writerOf(uses, found, isRow)
  return (
    writer && {
      reason: 'written',
      text: `${writer.where} ${writer.id.includes('*') ? 'may write' : 'writes'} this entry to Airflow's database, which Airflow refuses for an entry in Vault. To move it, delete that write first`,
    }
  )
}
