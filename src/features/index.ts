/**
 * The operations on a hub, as functions that do not need a terminal. Each one reports progress to an `Observer`, calls
 * `approve` before changing anything, stops early if its `signal` is aborted, and returns plain data.
 *
 * - `openHub`: open plenum.yaml with one of its environments
 * - `planHub`, `applyHub`: preview or apply changes to Vault
 * - `verifyOpenHub`: perform every declared lookup as Airflow does
 * - `listEntries`, `showEntry`: list the hub's entries, or show one entry
 * - `revealField`, `explainLookUp`: return one value, or explain why Airflow does or does not find an id
 * - `setField`, `draftEntry`, `saveDraft`: change fields in Vault and in the files that define them
 * - `addEntry`, `removeEntry`: add or remove an entry and its declaration
 * - `renameEntry`, `restoreEntry`: rename an entry, or restore an older version
 * - `testConnections`: check that connections work
 * - `listUses`: report which DAG uses which entry, and which entries are missing or unused
 * - `configureAirflow`: return the settings for an Airflow process
 * - `placeToBringUp`: find the running Vault, or a port for an embedded server
 * - `bringUpHere`, `bringUpThere`: run `plenum up` on a new embedded server, or on a running Vault
 * - `bringDown`: stop an embedded server that runs in another process
 * - `bringUpService`, `bringDownService`: `up` and `down` for the OpenBao service
 * - `serveUi`: serve the web UI and proxy its requests to Vault
 * - `promote`, `compareEnvironments`: copy or compare entries between environments
 * - `listPeople`: list who has access
 * - `changePerson`, `changeGroup`: grant, change or remove access for a user or an OIDC group
 * - `showAccess`, `reviewAccess`: show who can access what, or find unused grants using the audit logs
 * - `revoke`: block a project, role or user, or deny access to an entry
 * - `listRevocations`, `liftRevocation`: list revocations, or lift one
 * - `takeBackup`, `listBackups`: store an encrypted snapshot, or list the stored snapshots
 * - `proveBackup`, `restoreBackup`: test a backup on a temporary server, or restore everything or one entry
 * - `importSource`: import a source into Vault and plenum.yaml, and verify the result
 * - `cleanUpSource`: remove imported values from their source
 * - `listCleanUps`, `undoCleanUp`: list clean-ups, or undo one
 * - `forgetCleanUp`: permanently delete a clean-up's undo record
 * - `syncOnce`, `followDatabase`: copy changes from Airflow's database to Vault, once or continuously
 * - `undeleteSynced`: restore entries that sync deleted from Vault
 */
export { type AirflowConfig, type AirflowConfigOptions, configureAirflow } from './lifecycle/airflow-config.ts'
export { type LastReview, readLastReview } from './access/last-review.ts'
export { requireRecentReview, reviewAccess, type ReviewOptions } from './access/review.ts'
export { type AccessShown, showAccess } from './access/show.ts'
export { type BackupPlaceOptions, listBackups, type ListedBackup, type StoredBackupOptions } from './backup/find.ts'
export { proveBackup } from './backup/restore-test.ts'
export { restoreBackup } from './backup/restore.ts'
export type { BackupRestored, RestoreBackupOptions } from './backup/restore-options.ts'
export { type BackupOptions, type BackupTaken, takeBackup } from './backup/take.ts'
export type { ApplyResult, Done, NotDone } from '../core/apply/result.ts'
export { applyHub, type ApplyHubOptions } from './lifecycle/apply.ts'
export { bringDown, bringDownService, type StoppedServer } from './lifecycle/down.ts'
export { bringUpService } from './lifecycle/up-service.ts'
export { addEntry, type NewEntry } from './entries/add.ts'
export { type DeclarationReview, declareEntries, type DeclareOptions, type EntriesDeclared } from './entries/declare.ts'
export { draftEntry, type EntryDraft, saveDraft } from './entries/draft.ts'
export type { EntryOptions } from '../core/entries/find.ts'
export { listEntries } from './entries/list.ts'
export { removeEntry } from './entries/remove.ts'
export { renameEntry } from './entries/rename.ts'
export { restoreEntry } from './entries/restore.ts'
export type { ChangeOptions, EntryChanged, EntryReview } from '../core/entries/review.ts'
export { setField } from './entries/set.ts'
export { entryHistory, type EntryVersion, type HubChange, hubHistory, type HubHistory } from './entries/history.ts'
export { revealField, showEntry, type ShownEntry } from './entries/show.ts'
export type { EntrySummary } from '../core/entries/summary.ts'
export { type ExplainedLookUp, explainLookUp } from './entries/why.ts'
export { CommandError, type Problem, ProblemsError } from '../base/findings/failure.ts'
export { findingsOfError, findingsOfPlan, findingsOfVerification } from '../core/reconcile/report-findings.ts'
export { type CleanedUp, type CleanUpEvent, type CleanUpQuestion, isCleanedUp } from './import/clean-up.ts'
export {
  type CleanUpCall,
  cleanUpSource,
  type ImportCall,
  type Imported,
  importSource,
} from './import/import-source.ts'
export type { ImportOptions, ImportSource } from './import/options.ts'
export { type ImportOutcome, isImported } from './import/outcome.ts'
export { forgetCleanUp, listCleanUps, type RecordOptions, undoCleanUp, type UndoOptions } from './import/undo.ts'
export { type Observer, type OperationEvent, type Person, silent } from '../core/runtime/observer.ts'
export { type HubOptions, type OpenHub, openHub } from '../core/runtime/open-hub.ts'
export {
  type Applied,
  type Approve,
  isApplied,
  planHub,
  type PlanHubOptions,
} from '../core/reconcile/plan-and-apply.ts'
export { compareEnvironments, type CompareEnvironmentsOptions } from './promote/compare.ts'
export type { EnvironmentComparison } from '../hub/comparison.ts'
export type { PromotionStep } from './promote/plan-entry.ts'
export type { OfferedField, TargetPrompts } from './promote/reused-values.ts'
export { promote, type PromoteOptions, type Promotion, type PromotionPlan } from './promote/promote.ts'
export type { AccessChange } from '../core/people/grants.ts'
export type { AllPeople as People, ListedHolder as Holder } from './people/people.ts'
export type { PersonChange } from '../core/people/person.ts'
export {
  changeGroup,
  changePerson,
  type GroupOptions,
  listPeople,
  type PersonChanged,
  type PersonOptions,
} from './people/people.ts'
export type { AccessChanged, AccessOptions, PeopleOptions } from '../core/runtime/steps.ts'
export { type CheckedFiles, checkClusterFiles } from './cluster/check-files.ts'
export {
  type ClusterFiles,
  type ConfigOptions,
  planClusterFiles,
  planComposeService,
  writeClusterFiles,
} from './cluster/configure.ts'
export { startRehearsal, stopRehearsal } from './cluster/local-cluster.ts'
export { type Renewal, renewCluster, type RenewOptions } from './cluster/renew.ts'
export { hardenCluster, type Hardened, type HardenOptions } from './cluster/keys/harden.ts'
export { initCluster, type Initialised, type InitOptions } from './cluster/keys/init.ts'
export { type ClusterStatus, clusterStatus } from './cluster/keys/status.ts'
export { type ShareOptions, unsealCluster, type Unsealed } from './cluster/keys/unseal.ts'
export { type CredentialList, listCredentials, type ListedCredential } from '../core/credentials/inventory.ts'
export type { CredentialOptions, HeldCredential } from '../core/credentials/holdings.ts'
export { retireSecretIds, type SecretIdChoice } from './credentials/retire-chosen.ts'
export { retireCredentials } from './credentials/retire.ts'
export { renewCredentials, type RenewedCredentials } from './credentials/renew.ts'
export type { Endpoint } from '../core/runtime/endpoint.ts'
export {
  type Following,
  type FollowCall,
  followDatabase,
  isInStep,
  type OnePass,
  type SyncCall,
  syncOnce,
} from './sync/sync.ts'
export type { SyncOptions } from './sync/options.ts'
export { type FoundDeleted, type Undeleted, type UndeleteOptions, undeleteSynced } from './sync/undelete.ts'
export type { HandOver } from './ui/sign-in-link.ts'
export { type ServedUi, serveUi, type ServeUiOptions } from './ui/serve.ts'
export { isAllWell, type LeftAlone, type UpReport } from '../core/reconcile/up-report.ts'
export {
  bringUpHere,
  bringUpThere,
  placeToBringUp,
  type StartedHub,
  type UpOptions,
  type UpPlace,
} from './lifecycle/up.ts'
export type { ConnectionTest } from './test/model/result.ts'
export { testConnections, type TestConnectionsOptions, type TestedConnections } from './test/test-connections.ts'
export type { Needed } from './uses/join.ts'
export { listUses, type UsesOptions, type UsesReport } from './uses/list.ts'
export { type VerifyHubOptions, verifyOpenHub } from './lifecycle/verify.ts'
export { isVerified, type Verified } from '../core/reconcile/verified.ts'
export type { RealReport } from '../core/reconcile/verify-interpreter.ts'
export type { Firing } from './monitor/model/alerts.ts'
export { Monitor, type MonitorOptions } from './monitor/monitor.ts'
export { type MonitoringFilesOptions, setUpMonitor, writeMonitoringFiles } from './monitor/setup.ts'
export { type CheckOptions, checkRotations } from './rotate/check.ts'
export { listRotations } from '../core/rotation/list.ts'
export type { LoginCheck, Rotated, RotateOptions } from './rotate/outcome.ts'
export type { Rotation } from '../core/rotation/list.ts'
export { abandonRotation, type RotatedDue, rotateDue, rotateEntry } from './rotate/rotate.ts'
export { type Lifted, type LiftOptions, liftRevocation, listRevocations, type Revocation } from './revoke/lift.ts'
export { revoke, type Revoked, type RevokeOptions } from './revoke/revoke.ts'
