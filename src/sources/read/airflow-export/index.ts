/**
 * `plenum import airflow-export`: reads files of `airflow connections export` and `airflow variables export`, of
 * Airflow 2.7 to 2.11 and 3, in every format that they have, and what people write for `airflow connections import`.
 * `format.ts` finds the format of a file, `contents.ts` whether it holds connections or variables.
 *
 * Invariant: each entry of a file is an object or a finding. Where the format may have lost something, the object has a
 * `lossy` note. An export holds its secrets in clear; it is never edited, so the place of each object is the whole
 * file.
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
  /** What the files hold, where they do not show it themselves. */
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
  const facts = [`${shown}: ${plural(all.entries.length, kind.replace(/s$/, ''))} as ${SPELLED[all.format]}`]
  if (kind === 'variables' && wrapped > 0) {
    facts.push(`${shown}: ${wrapped} with value and description, which Airflow 2 would store as one value`)
  }
  return facts
}

const SPELLED: Readonly<Record<ExportFormat, string>> = { json: 'JSON', yaml: 'YAML', env: 'lines' }

const NO_ID: Problem = { severity: 'error', code: 'import-id', text: 'its id is empty', hint: 'give it one' }

function unclear({ shown }: TextFile): Finding {
  return {
    severity: 'error',
    code: 'import-export-unclear',
    where: shown,
    id: undefined,
    text: 'it does not show whether these are connections or variables; nothing of it was read',
    hint: 'say which with --what connections or --what variables',
  }
}
