/**
 * The import report as plain data: the entries that were found, and whether each is imported. `--json` prints this
 * data, and `report-text.ts` and `report-markdown.ts` format it.
 *
 * Invariant: the report contains no values, descriptions or digests. The counts add up: `found` = `taken` (selected for
 * import) + skipped.
 */
import type { Finding, Reading, SourceKind } from './found.ts'
import { type ImportedEntry, LEFT_OUT_REASONS, type LeftOutReason, type Selection } from './selection.ts'
import { dedupeLocations } from './dedupe.ts'

export interface ReportedEntry extends Pick<ImportedEntry, 'kind' | 'id' | 'project' | 'because' | 'reason' | 'notes'> {
  /** The locations where the entry was found. The entry has the same value in all of them. */
  readonly where: readonly string[]
}

export interface ReportCounts {
  readonly found: number
  /** How many of the items found in the sources are selected for import. */
  readonly taken: number
  /**
   * The number of Vault entries that the import produces. This can differ from `taken`, the number of selected source
   * items. Several environment variables can become one secret. An item found in several sources becomes one entry. An
   * id with two spellings becomes two entries.
   */
  readonly entries: number
  readonly leftOut: Readonly<Record<LeftOutReason, number>>
  readonly errors: number
  readonly warnings: number
  /** The number of findings about entries that were not selected. */
  readonly otherFindings: number
}

export interface ImportReport extends Pick<Selection, 'leftOut' | 'collisions' | 'duplicates' | 'findings'> {
  /** The version of the report format. Within version 1, fields may be added but existing fields keep their meaning. */
  readonly formatVersion: 1
  readonly sources: readonly {
    readonly source: SourceKind
    readonly label: string
    readonly facts: readonly string[]
    readonly found: number
  }[]
  readonly counts: ReportCounts
  readonly entries: readonly ReportedEntry[]
}

export function importReport(readings: readonly Reading[], selection: Selection): ImportReport {
  const { entries, leftOut, collisions, duplicates, findings } = selection
  return {
    formatVersion: 1,
    sources: readings.map(({ source, label, facts, found }) => ({ source, label, facts, found: found.length })),
    counts: countsOf(readings, selection),
    entries: entries.map(({ kind, id, project, because, reason, origins, notes }) => {
      const where = dedupeLocations(origins.map((origin) => origin.where))
      return { kind, id, project, because, reason, where, notes }
    }),
    leftOut,
    collisions,
    duplicates,
    findings,
  }
}

function countsOf(
  readings: readonly Reading[],
  { entries, leftOut, findings, otherFindings }: Selection,
): ReportCounts {
  const count = (severity: Finding['severity']): number => findings.filter((one) => one.severity === severity).length
  const found = readings.reduce((sum, reading) => sum + reading.found.length, 0)
  const reasons = LEFT_OUT_REASONS.map((reason) => [reason, leftOut.filter((one) => one.reason === reason).length])
  return {
    found,
    taken: found - leftOut.length,
    entries: entries.length,
    leftOut: Object.fromEntries(reasons) as Record<LeftOutReason, number>,
    errors: count('error'),
    warnings: count('warning'),
    otherFindings: otherFindings.length,
  }
}
