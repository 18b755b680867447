/** Finds the overview's issues and missing entries in the environments' inventories. Pure. */
import { groupBy } from '../../src/base/collections/groups.ts'
import { plural } from '../../src/base/text/plural.ts'
import type { Attention, Entry } from '../model/entry.ts'
import { type Inventory, isAwaitingApply, type Item } from '../vault/inventory.ts'
import { type Column, isKnown, issuesOf, type Row } from './entries-rows.ts'

export interface Issue extends Pick<Attention, 'tone' | 'text'>, Pick<Item, 'env' | 'entry'> {}

export interface Gap {
  readonly env: string
  readonly entry: Entry
  /**
   * Why the entry is absent from this environment. `left-out`: it is declared only for other environments.
   * `undeclared`: it is not declared for any environment. These two cases may be intentional.
   */
  readonly reason: 'missing' | 'deleted' | 'unapplied' | 'left-out' | 'undeclared'
}

function hasValue(item: Item): boolean {
  return isKnown(item) && item.history?.state === 'there'
}

/** Returns all issues, most severe first. A declared entry without a value is reported by `findGaps` instead. */
export function findIssues(rows: readonly Row[]): Issue[] {
  return rows
    .flatMap((row) =>
      row.items
        .filter((item) => hasValue(item) || !item.entry.declared)
        .flatMap((item) =>
          issuesOf({ ...row, items: [item] }).map((one) => ({ ...one, env: item.env, entry: item.entry })),
        ),
    )
    .sort((a, b) => Number(b.tone === 'bad') - Number(a.tone === 'bad'))
}

export function isRequired({ reason }: Gap): boolean {
  return reason !== 'left-out' && reason !== 'undeclared'
}

/**
 * Finds the entries that are missing from at least one environment, and lists those environments. An entry sorts first
 * if it is declared for one of those environments.
 */
export function findGaps(rows: readonly Row[], columns: readonly Column[]): Gap[][] {
  return rows
    .map((row) => columns.flatMap(({ env, value }) => (value && gapOf(row, env, value)) ?? []))
    .filter((gaps) => gaps.length > 0)
    .sort((a, b) => Number(b.some(isRequired)) - Number(a.some(isRequired)))
}

function gapOf({ entry, items }: Row, env: string, inventory: Inventory): Gap | undefined {
  if (entry.sharedBy !== undefined) return undefined
  const item = items.find((one) => one.env === env)
  if (item !== undefined && isAwaitingApply(item)) return { env, entry: item.entry, reason: 'unapplied' }
  if (item !== undefined && (!isKnown(item) || hasValue(item))) return undefined
  if (item?.entry.declared) return { env, entry: item.entry, reason: item.history ? 'deleted' : 'missing' }
  if (!items.some(hasValue)) return undefined
  // If the user cannot see the project in this environment, there is no way to tell whether the entry is missing.
  if (inventory.hidden.has(entry.catalog?.project ?? '')) return undefined
  if (items.some((one) => one.entry.declared)) return { env, entry, reason: 'left-out' }
  return item !== undefined || inventory.isWhole ? { env, entry, reason: 'undeclared' } : undefined
}

/** Returns the environments in which an entry has an issue, or is declared but has no value. */
export function environmentsWithProblems(issues: readonly Issue[], gaps: readonly (readonly Gap[])[]): Set<string> {
  return new Set([...issues, ...gaps.flat().filter(isRequired)].map(({ env }) => env))
}

/** Counts the missing entries in total and, as each status card does, by environment. */
export function missingText(missing: readonly (readonly Gap[])[]): string {
  const byEnvironment = groupBy(missing.flat().filter(isRequired), ({ env }) => env)
  const counts = Array.from(byEnvironment, ([env, { length }]) => `${length} in ${env}`)
  const where = counts.length > 1 ? `(${counts.join(', ')})` : `in ${[...byEnvironment.keys()].join()}`
  return `${plural(missing.length, 'declared entry is', 'declared entries are')} missing ${where}`
}
