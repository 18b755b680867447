/**
 * Finds a hub's secrets in their current sources (Airflow's database, exports, `.env` and compose files, another Vault,
 * ...) and turns them into entries for Vault. Each source has a reader, and all readers return the types in `found.ts`.
 * Nothing in this folder writes anything: `features/import` stores the entries in Vault.
 *
 *   read...                 reads everything in one source
 *   selectEntriesToImport   decides which entries to import from all sources, and which to skip and why
 *   importReport            describes the selection as plain data, for users and for programs
 */
export { createRowReader, readAirflowDatabase, readLookedUp, type RowReader } from './airflow-db/index.ts'
export { readAirflowExport } from './airflow-export/index.ts'
export { readAirflowSettings } from './airflow-settings/index.ts'
export { type Assignment, projectAssigner, type ProjectRules } from './assign.ts'
export { type BuildStep, buildSteps, copiesIn } from './build-steps.ts'
export { type ChosenVersions, chooseVersions } from './chosen-versions.ts'
export { codeMountsOf } from './code-mounts.ts'
export { chosenComposeFiles } from './compose/chosen-files.ts'
export { type Container, readContainers } from './compose/containers.ts'
export { readCompose } from './compose/index.ts'
export { readProjectNames } from './compose/project-names.ts'
export { readServices, type ServiceReader } from './compose/services.ts'
export { type DagFile, mentionsOf } from './dag-mentions.ts'
export { findDagSpellings } from './dag-spellings.ts'
export { DEFAULT_CONNECTIONS, isUntouchedDefault } from './default-connections.ts'
export { readEnvFiles } from './env-file/index.ts'
export {
  type Finding,
  type FoundEntry,
  ImportError,
  type Origin,
  type Reading,
  SOURCE_KINDS,
  type SourceKind,
} from './found.ts'
export { readHelm } from './helm/index.ts'
export { parseProjectMap } from './project-map.ts'
export { renderReportMarkdown } from './report-markdown.ts'
export { renderReport } from './report-text.ts'
export { type ImportReport, importReport } from './report.ts'
export { requiredVersions, versionsAt } from './detected-version.ts'
export type { DetectedVersion } from './found.ts'
export { selectEntriesToImport } from './select.ts'
export { CLASSES, ENV_SECRET, type ImportedEntry, type NameClass, type Selection } from './selection.ts'
export type { SpellingRules } from './selection.ts'
export { sopsFileOf } from './sops.ts'
export { readVaultSource, type VaultReading } from './vault/index.ts'
export { decodeLossy, decodeText, type TextFile, type TextFiles } from './text-files.ts'
export { isSelected } from './candidate.ts'
export { type FileKind, fileKindOf, isGeneratedComposeFile } from './file-kind.ts'
