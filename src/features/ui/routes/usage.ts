/** Says which DAGs use an entry, and where the scan of their code may have missed one. Pure. */
import type { EntryName } from './action.ts'
import type { IndexRow, WholeIndex } from '../../../core/entry-index/index.ts'
import type { IndexedEntry } from '../../../hub/formats/entry-index.ts'
import type { Kind } from '../../../core/entries/entry.ts'
import { abridged, plural } from '../../../base/text/plural.ts'
import { spanText } from '../../../base/text/span.ts'
import type { BrowsedEntry } from '../../entries/index.ts'
export interface DagUsage {
  /** Sorted, and without duplicates. */
  readonly dags: readonly string[]
  /** Other DAGs that might use the entry, because they build an ID at run time. */
  readonly possible: readonly string[]
  /** Files that use the entry but could not be matched to a DAG. */
  readonly files: readonly string[]
  /** The index truncates long lists, so these counts can exceed the lengths of `dags` and `possible`. */
  readonly dagCount: number
  readonly possibleCount: number
}

export type Uses = Pick<IndexedEntry, 'uses' | 'useTotals'>

export function dagUsage({ uses = [], useTotals }: Uses): DagUsage {
  const distinct = (names: readonly string[]) => [...new Set(names)].sort()
  const dags = distinct(uses.flatMap((use) => (use.isPossible ? [] : use.dags)))
  const possible = distinct(uses.flatMap((use) => use.dags)).filter((dag) => !dags.includes(dag))
  return {
    dags,
    possible,
    dagCount: useTotals?.dags ?? dags.length,
    possibleCount: useTotals?.possibleDags ?? possible.length,
    files: distinct(uses.flatMap((use) => (use.dags.length === 0 ? use.file : []))),
  }
}

/** Returns the uses of an entry, or of one of its variables. Undefined means unknown, not unused. */
export function usesOf(
  { row, summary: { kind, envVar } }: BrowsedEntry,
  variable: string | undefined = envVar,
): Uses | undefined {
  if (row === undefined || row.index.usesAt === null) return undefined
  if (variable === undefined) return kind === 'secret' ? undefined : row
  // Without `envUses`, the variable was not declared when the code was scanned.
  return variable === envVar ? row.envUses && row : row.envUses?.find(({ name }) => name === variable)
}

/** Returns the reasons why an entry may have more uses than the scan found. */
export function usageCaveats(kind: Kind, { computed, unreadFiles = 0 }: Partial<WholeIndex> = {}): string[] {
  const count = kind === 'secret' ? 0 : (computed?.[kind]?.count ?? 0)
  const lookups = plural(count, `${kind} lookup uses`, `${kind} lookups use`)
  return [
    ...(count > 0 ? [`${lookups} an id that is only known at run time.`] : []),
    ...(unreadFiles > 0 ? [`${plural(unreadFiles, 'file')} could not be parsed, so uses may be missing.`] : []),
  ]
}

/** For example `15 DAGs (a, b and 13 more) and dags/lib.py`. Empty if no use is known. */
export function usersText({ dags, dagCount, files }: DagUsage, max: number): string {
  const named = dags.slice(0, max)
  const more = dagCount > named.length ? ` and ${dagCount - named.length} more` : ''
  const ofDags = dagCount > 0 && `${plural(dagCount, 'DAG')} (${named.join(', ')}${more})`
  return [ofDags, abridged(files, max)].filter(Boolean).join(' and ')
}

/** Returns what to know about DAGs before an entry is deleted. */
export function deletionNotes({ kind }: EntryName, row: IndexRow | undefined, now: number): string[] {
  if (kind === 'secret') return []
  if (!row?.index.usesAt) return ['Plenum cannot tell which DAGs use this entry']
  const usage = dagUsage(row)
  const possible = { ...usage, dags: usage.possible, dagCount: usage.possibleCount, files: [] }
  const [certain, maybe] = [usersText(usage, 20), usersText(possible, 20)]
  const scanned = `DAG code scanned ${spanText((now - row.index.usesAt) / 1000)} ago${certain || maybe ? '' : ': no use found'}.`
  return [
    ...(certain ? [`used by ${certain}`] : []),
    ...(maybe ? [`possibly used by ${maybe}`] : []),
    [scanned, ...usageCaveats(kind, row.index)].join(' '),
  ]
}
