/** Sentences about the DAGs that use an entry, and about what the scan of the DAG code could not tell. Pure. */
import { abridged, plural } from '../../src/base/text/plural.ts'
import type { EntryIndex } from '../../src/hub/entry-index.ts'
import { agoText } from '../words.ts'
import type { Findings } from './checks.ts'
import type { Kind } from './entry.ts'
import { type DagUsage, dagsOf, type Indexed } from './published.ts'

/** The lookups of both kinds whose id is only known at run time. */
export function computedCount({ computed }: Pick<EntryIndex, 'computed'>): number {
  return (computed?.connection?.count ?? 0) + (computed?.variable?.count ?? 0)
}

/** Why an entry may have more uses than were found. */
export function usageCaveats(kind: Kind, { computed, unreadFiles = 0 }: Partial<Indexed> = {}): string[] {
  const count = computed?.count ?? 0
  return [
    ...(count > 0
      ? [`${plural(count, `${kind} lookup uses`, `${kind} lookups use`)} an id that is only known at run time.`]
      : []),
    ...(unreadFiles > 0 ? [`${plural(unreadFiles, 'file')} could not be parsed, so uses may be missing.`] : []),
  ]
}

/** Such as `15 DAGs (a, b and 13 more) and dags/lib.py`. Empty if nothing is known to name the entry. */
export function usersText({ dags, dagCount, files }: DagUsage, most: number): string {
  const named = dags.slice(0, most)
  const more = dagCount > named.length ? ` and ${dagCount - named.length} more` : ''
  const ofDags = dagCount > 0 && `${plural(dagCount, 'DAG')} (${named.join(', ')}${more})`
  return [ofDags, abridged(files, most)].filter(Boolean).join(' and ')
}

/** For the review of a deletion. */
export function deletionFindings(
  kind: Kind,
  indexed: Indexed | undefined,
  now: number,
): Pick<Findings, 'warnings'> & { readonly notes: readonly string[] } {
  if (kind === 'secret') return { warnings: [], notes: [] }
  const usage = dagsOf(indexed)
  if (!usage || !indexed?.usesAt) return { warnings: [], notes: ['It is not known which DAGs use it.'] }
  const users = usersText(usage, 20)
  const warnings = [
    ...(users ? [`Used by ${users}.`] : []),
    ...(usage.possibleCount > 0
      ? [
          `Possibly used by ${usersText({ ...usage, dags: usage.possible, dagCount: usage.possibleCount, files: [] }, 20)}.`,
        ]
      : []),
  ]
  const scanned = `DAG code scanned ${agoText(now - indexed.usesAt)}${warnings.length > 0 ? '' : ': no use found'}.`
  return { warnings, notes: [[scanned, ...usageCaveats(kind, indexed)].join(' ')] }
}
