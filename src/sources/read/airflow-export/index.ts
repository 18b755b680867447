/**
 * Implements the source for `plenum import airflow-export`. Reads the output of `airflow connections export` and
 * `airflow variables export` from Airflow 2.7 to 2.11 and 3, in every format. Also reads files that users write for
 * `airflow connections import`. `format.ts` detects a file's format, and `contents.ts` detects whether the file
 * contains connections or variables.
 *
 * Invariant: every entry in a file is either returned or reported as a finding. If the export format may have lost
 * data, the entry gets a `lossy` note.
 *
 * An entry's location is just the file. A position would be needed only to remove the entry, and Plenum never edits an
 * export.
 */
import type { Finding, FoundEntry, Problem, Reading } from '../found.ts'
import { type FileContent, readEach, type TextFile } from '../text-files.ts'
import { connectionEntry } from './connection-entry.ts'
import { type ExportKind, kindOf } from './contents.ts'
import { type Entries, type Entry, type ExportFormat, entryFinding } from './entry.ts'
import { readEntries } from './read-entries.ts'
import { type VariableFile, variableEntry, variableFile } from './variable-entry.ts'
import { plural } from '../../../base/text/plural.ts'

export interface AirflowExportOptions {
  /** Whether the files contain connections or variables. Used only if a file's content is ambiguous. */
  readonly what?: ExportKind | undefined
}

export function readAirflowExport(files: readonly TextFile[], { what }: AirflowExportOptions): Reading {
  return readEach('airflow-export', files, (file) => readFile(file, what))
}

function readFile(file: TextFile, what: ExportKind | undefined): FileContent {
  const findings: Finding[] = []
  const entries = readEntries(file, findings)
  if (entries === undefined) return { found: [], findings, facts: [] }
  const kind = kindOf(entries, { shown: file.shown, what })
  if (kind === undefined) return { found: [], findings: [...findings, unclear(file)], facts: [] }
  const variables = variableFile(entries)
  const found: FoundEntry[] = []
  for (const entry of entries.entries) {
    const one = readEntry(entry, kind, entries, variables)
    if ('code' in one) findings.push(one)
    else found.push(one)
  }
  return { found, findings, facts: factsOf(file, entries, kind, variables) }
}

function readEntry(entry: Entry, kind: ExportKind, file: Entries, variables: VariableFile): FoundEntry | Finding {
  if (entry.id === '') return entryFinding(entry, NO_ID)
  return kind === 'connections' ? connectionEntry(entry, file) : variableEntry(entry, variables)
}

function factsOf({ shown }: TextFile, all: Entries, kind: ExportKind, { wrapped }: VariableFile): string[] {
  const facts = [`${shown}: ${plural(all.entries.length, kind.replace(/s$/, ''))} as ${FORMAT_LABELS[all.format]}`]
  if (kind === 'variables' && wrapped > 0) {
    facts.push(
      `${shown}: ${wrapped} of the variables ${wrapped === 1 ? 'has' : 'have'} a description (Airflow 2 would import the description as part of the variable's value)`,
    )
  }
  return facts
}

const FORMAT_LABELS: Readonly<Record<ExportFormat, string>> = { json: 'JSON', yaml: 'YAML', env: 'id=value lines' }

const NO_ID: Problem = {
  severity: 'error',
  code: 'import-id',
  text: 'the entry has an empty id',
  hint: 'give the entry an id',
}

function unclear({ shown }: TextFile): Finding {
  return {
    severity: 'error',
    code: 'import-export-unclear',
    where: shown,
    id: undefined,
    text: 'skipped the file: cannot determine whether it contains connections or variables',
    hint: 'pass --what connections or --what variables',
  }
}
