/**
 * Finds the secrets of a hub where they are today (Airflow's database, its exports, `.env` and compose files, another
 * Vault, ...) and turns them into entries for Vault. Each source has a reader, and all readers return one form
 * (`found.ts`). Nothing in this folder writes: `features/import` puts the entries into Vault.
 *
 *   read...         one source -> everything that it holds
 *   selectObjects   what all sources hold -> the entries to import, and what is left out and why
 *   importReport    the same as plain data, for people and programs
 */
export { createRowReader, readAirflowDatabase, type RowReader } from './airflow-db/index.ts'
export { type AirflowExportOptions, readAirflowExport } from './airflow-export/index.ts'
export { readAirflowSettings } from './airflow-settings/index.ts'
export {
  type Assigner,
  type Assignment,
  assignProject,
  projectAssigner,
  type ProjectRule,
  type ProjectRules,
  requireProjectName,
} from './assign.ts'
export type { NameClassifier } from './candidate.ts'
export { type ChosenVersions, chooseVersions } from './chosen-versions.ts'
export { chosenComposeFiles } from './compose/chosen-files.ts'
export { type Container, readContainers } from './compose/containers.ts'
export { type ComposeOptions, readCompose } from './compose/index.ts'
export { readServices, type ServiceReader } from './compose/services.ts'
export { type DagFile, mentionsOf } from './dag-mentions.ts'
export { askedSpellings } from './dag-spellings.ts'
export { DEFAULT_CONNECTIONS, isUntouchedDefault } from './default-connections.ts'
export { readEnvFiles } from './env-file/index.ts'
export {
  type Finding,
  type FoundEntry,
  ImportError,
  type Note,
  type Origin,
  type ValueLocation,
  type Reading,
  SOURCE_KINDS,
  type SourceKind,
} from './found.ts'
export { readHelm } from './helm/index.ts'
export { type FoundKind, matches } from './patterns.ts'
export { parseProjectMap } from './project-map.ts'
export { renderReportMarkdown } from './report-markdown.ts'
export { type RenderReportOptions, renderReport, type ReportPaint } from './report-text.ts'
export { type ImportReport, importReport, type ReportCounts, type ReportedEntry } from './report.ts'
export { requiredVersions } from './detected-version.ts'
export type { DetectedVersion } from './found.ts'
export { selectObjects } from './select.ts'
export {
  type Because,
  CLASSES,
  type Collision,
  type Declared,
  type Duplicate,
  ENV_SECRET,
  type EntryKind,
  type ImportedEntry,
  type LeftOut,
  type LeftOutReason,
  type NameClass,
  type SelectOptions,
  type Selection,
} from './selection.ts'
export type { SpellingRules } from './selection.ts'
export { type OlderVersion, readVaultSource, type VaultReading } from './vault/index.ts'
export { type DecodedText, decodeText, type TextFile, type TextFiles } from './text-files.ts'
