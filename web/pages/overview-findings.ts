/** Sorts what the environments' lists say into the overview's issues and missing entries. Pure. */
import { groupBy } from '../../src/base/collections/groups.ts'
import { plural } from '../../src/base/text/plural.ts'
import type { ListedEntry } from '../../src/features/ui/routes/describe.ts'
import type { Inventory } from '../vault/listing.ts'
import { type Column, type Issue, type Item, type Row, isHidden, issuesOf } from './entries-rows.ts'
export interface Gap {
  readonly env: string
  readonly entry: ListedEntry
  /**
   * Why the entry is absent from this environment. `left-out`: it is declared only for other environments.
   * `undeclared`: it is not declared for any environment. These two cases may be intentional.
   */
  readonly reason: 'missing' | 'deleted' | 'left-out' | 'undeclared'
}

const hasValue = ({ entry }: Item): boolean => entry.state === 'there'

/** Returns all issues, most severe first. A declared entry without a value is reported by `findGaps` instead. */
export function findIssues(rows: readonly Row[]): Issue[] {
  return rows
    .flatMap(issuesOf)
    .filter((one) => hasValue(one) || !one.entry.isDeclared)
    .sort((a, b) => Number(b.tone === 'bad') - Number(a.tone === 'bad'))
}

export function isRequired({ reason }: Gap): boolean {
  return reason === 'missing' || reason === 'deleted'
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

function gapOf({ entry, items, pointer, project }: Row, env: string, inventory: Inventory): Gap | undefined {
  const item = items.find((one) => one.env === env)
  if (pointer || entry.sharedBy !== undefined || (item && hasValue(item))) return undefined
  if (item?.entry.isDeclared)
    return { env, entry: item.entry, reason: item.entry.state === 'missing' ? 'missing' : 'deleted' }
  if (!items.some(hasValue) || isHidden(inventory, project)) return undefined
  if (items.some((one) => one.entry.isDeclared)) return { env, entry, reason: 'left-out' }
  return item !== undefined || inventory.isWhole ? { env, entry, reason: 'undeclared' } : undefined
}

/** Counts the missing entries in total and, as each status card does, by environment. */
export function missingText(missing: readonly (readonly Gap[])[]): string {
  const byEnvironment = groupBy(missing.flat().filter(isRequired), ({ env }) => env)
  const counts = Array.from(byEnvironment, ([env, { length }]) => `${length} in ${env}`)
  const where = counts.length > 1 ? `(${counts.join(', ')})` : `in ${[...byEnvironment.keys()].join()}`
  return `${plural(missing.length, 'declared entry is', 'declared entries are')} missing ${where}`
}
