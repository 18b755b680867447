/**
 * The operations on a hub, as functions that need no terminal. Each of them reports to an `Observer` what it does, asks
 * before it changes something (`approve`), ends early if its `signal` aborts, and returns plain data.
 *
 *   openHub                            opens plenum.yaml with one of its environments
 *   planHub, applyHub                  show what would change in Vault; change it
 *   verifyOpenHub                      makes every declared look-up as Airflow makes it
 *   listEntries, showEntry             tell what the hub has, and what one entry has, with its versions
 *   revealField, explainLookUp         give one value; say why Airflow finds an id or does not
 *   setField, draftEntry, saveDraft    change fields where they are decided, and in Vault
 *   addEntry, removeEntry              add or remove one entry with its declaration
 *   renameEntry, restoreEntry          give it another id; bring a version back
 *   testConnections                    checks that connections really connect
 *   listUses                           tells which DAG needs which entry, and what is missing or unused
 *   configureAirflow                   gives the settings for a process of Airflow
 *   placeToBringUp                     finds the Vault that runs, or the port for an embedded server
 *   bringUpHere, bringUpThere          do the work of `plenum up`: on a new embedded server, or on a Vault that runs
 *   bringDown                          stops the embedded server of another process
 *   serveUi                            serves the web page, and passes its requests on to Vault
 *   promote, compareEnvironments       copy entries between environments; compare them
 *   listPeople                         lists who has access
 *   changePerson, changeGroup          give, change and take the access of a person, or of a group of OIDC
 *   showAccess, reviewAccess           who can reach what; the grants that the audit logs show to be unused
 *   revoke                             shuts out a project, role or person, or closes an entry
 *   listRevocations, liftRevocation    list what is revoked; take one denial back
 *   takeBackup, listBackups            store an encrypted snapshot; list those that are stored
 *   proveBackup, restoreBackup         try one in a scratch server; bring back everything, or one entry
 *   importSource                       brings a source into Vault and plenum.yaml, and proves that all of it arrived
 *   cleanUpSource                      removes from the source what was brought into Vault
 *   listCleanUps, undoCleanUp          list what was removed; put it back
 *   forgetCleanUp                      gives up the way back
 *   syncOnce, followDatabase           bring changes of Airflow's database to Vault: once, or continuously
 *   undeleteSynced                     restores what sync deleted in Vault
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
export { bringDown, type StoppedServer } from './lifecycle/down.ts'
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
export { promote, type PromoteOptions, type Promotion, type PromotionPlan } from './promote/promote.ts'
export type { AccessChange } from '../core/people/grants.ts'
export type { Holder, People } from '../core/people/list.ts'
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
export { type CredentialList, listCredentials, type ListedCredential } from './credentials/inventory.ts'
export type { CredentialOptions, HeldCredential } from './credentials/list.ts'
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
export type { HandOver } from './ui/hand-over.ts'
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
export {
  isVerified,
  type RealReport,
  type Verified,
  type VerifyHubOptions,
  verifyOpenHub,
} from '../core/reconcile/verify-hub.ts'
export type { Firing } from './monitor/model/alerts.ts'
export { Monitor, type MonitorOptions } from './monitor/monitor.ts'
export { type MonitoringFilesOptions, setUpMonitor, writeMonitoringFiles } from './monitor/setup.ts'
export { type CheckOptions, checkRotations } from './rotate/check.ts'
export { listRotations } from './rotate/list.ts'
export type { LoginCheck, Rotated, RotateOptions, Rotation } from './rotate/outcome.ts'
export { abandonRotation, type RotatedDue, rotateDue, rotateEntry } from './rotate/rotate.ts'
export { type Lifted, type LiftOptions, liftRevocation, listRevocations, type Revocation } from './revoke/lift.ts'
export { revoke, type Revoked, type RevokeOptions } from './revoke/revoke.ts'
