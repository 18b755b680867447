/** Released exports of `plenum` that keep working, but are not part of its API. Add nothing here, and remove nothing. */
export {
  type Connection,
  /** @deprecated */ Fernet,
  /** @deprecated */ formatConnectionJson,
  /** @deprecated */ formatConnectionUri,
  /** @deprecated */ parseConnectionJson,
  /** @deprecated */ parseConnectionUri,
} from '../airflow/index.ts'
export { /** @deprecated */ explain, type Finding } from '../base/findings/index.ts'
export { /** @deprecated */ fingerprintKey } from '../base/sensitive/index.ts'
export {
  type ApplyOptions,
  /** @deprecated */ applyPlan,
  type ApplyReport,
  type ChangeResult,
  /** @deprecated */ readActual,
  type ReadActualOptions,
} from '../core/apply/index.ts'
export type { ApplyResult, Done, NotDone } from '../core/apply/result.ts'
export type { CredentialOptions, HeldCredential } from '../core/credentials/holdings.ts'
export {
  type CredentialList,
  /** @deprecated */ listCredentials,
  type ListedCredential,
} from '../core/credentials/inventory.ts'
export type { EntryOptions } from '../core/entries/find.ts'
export type { ChangeOptions, EntryChanged, EntryReview } from '../core/entries/review.ts'
export type { EntrySummary } from '../core/entries/summary.ts'
export type { AccessChange } from '../core/people/grants.ts'
export type { PersonChange } from '../core/people/person.ts'
export {
  /** @deprecated */ desiredState,
  /** @deprecated */ makePlan,
  /** @deprecated */ planDocument,
  type PlanOptions,
  /** @deprecated */ renderPlan,
  /** @deprecated */ shadowsOf,
} from '../core/plan/index.ts'
export {
  /** @deprecated */ findingsOfError,
  /** @deprecated */ findingsOfPlan,
  /** @deprecated */ findingsOfVerification,
} from '../core/reconcile/report-findings.ts'
export { /** @deprecated */ isAllWell, type LeftAlone } from '../core/reconcile/up-report.ts'
export type { RealReport } from '../core/reconcile/verify-interpreter.ts'
export { /** @deprecated */ listRotations, type Rotation } from '../core/rotation/list.ts'
export type { Endpoint } from '../core/runtime/endpoint.ts'
export type { AccessChanged, AccessOptions, PeopleOptions } from '../core/runtime/steps.ts'
export {
  /** @deprecated */ verifyDocument,
  /** @deprecated */ verifyHub,
  type VerifyOptions,
  type VerifyReport,
} from '../core/verify/index.ts'
export { type LastReview, /** @deprecated */ readLastReview } from '../features/access/last-review.ts'
export {
  /** @deprecated */ requireRecentReview,
  /** @deprecated */ reviewAccess,
  type ReviewOptions,
} from '../features/access/review.ts'
export { type AccessShown, /** @deprecated */ showAccess } from '../features/access/show.ts'
export {
  type BackupPlaceOptions,
  /** @deprecated */ listBackups,
  type ListedBackup,
  type StoredBackupOptions,
} from '../features/backup/find.ts'
export type { BackupRestored, RestoreBackupOptions } from '../features/backup/restore-options.ts'
export { /** @deprecated */ proveBackup } from '../features/backup/restore-test.ts'
export { /** @deprecated */ restoreBackup } from '../features/backup/restore.ts'
export { type BackupOptions, type BackupTaken, /** @deprecated */ takeBackup } from '../features/backup/take.ts'
export { /** @deprecated */ checkClusterFiles, type CheckedFiles } from '../features/cluster/check-files.ts'
export {
  type ClusterFiles,
  type ConfigOptions,
  /** @deprecated */ planClusterFiles,
  /** @deprecated */ planComposeService,
  /** @deprecated */ writeClusterFiles,
} from '../features/cluster/configure.ts'
export { /** @deprecated */ hardenCluster, type Hardened, type HardenOptions } from '../features/cluster/keys/harden.ts'
export { /** @deprecated */ initCluster, type Initialised, type InitOptions } from '../features/cluster/keys/init.ts'
export { type ClusterStatus, /** @deprecated */ clusterStatus } from '../features/cluster/keys/status.ts'
export { type ShareOptions, /** @deprecated */ unsealCluster, type Unsealed } from '../features/cluster/keys/unseal.ts'
export {
  /** @deprecated */ startRehearsal,
  /** @deprecated */ stopRehearsal,
} from '../features/cluster/local-cluster.ts'
export { type Renewal, /** @deprecated */ renewCluster, type RenewOptions } from '../features/cluster/renew.ts'
export { /** @deprecated */ renewCredentials, type RenewedCredentials } from '../features/credentials/renew.ts'
export { /** @deprecated */ retireSecretIds, type SecretIdChoice } from '../features/credentials/retire-chosen.ts'
export { /** @deprecated */ retireCredentials } from '../features/credentials/retire.ts'
export { /** @deprecated */ addEntry, type NewEntry } from '../features/entries/add.ts'
export {
  type DeclarationReview,
  /** @deprecated */ declareEntries,
  type DeclareOptions,
  type EntriesDeclared,
} from '../features/entries/declare.ts'
export {
  /** @deprecated */ draftEntry,
  type EntryDraft,
  /** @deprecated */ saveDraft,
} from '../features/entries/draft.ts'
export {
  /** @deprecated */ entryHistory,
  type EntryVersion,
  type HubChange,
  /** @deprecated */ hubHistory,
  type HubHistory,
} from '../features/entries/history.ts'
export { /** @deprecated */ listEntries } from '../features/entries/list.ts'
export { /** @deprecated */ removeEntry } from '../features/entries/remove.ts'
export { /** @deprecated */ renameEntry } from '../features/entries/rename.ts'
export { /** @deprecated */ restoreEntry } from '../features/entries/restore.ts'
export { /** @deprecated */ setField } from '../features/entries/set.ts'
export {
  /** @deprecated */ revealField,
  /** @deprecated */ showEntry,
  type ShownEntry,
} from '../features/entries/show.ts'
export { type ExplainedLookUp, /** @deprecated */ explainLookUp } from '../features/entries/why.ts'
export {
  type CleanedUp,
  type CleanUpEvent,
  type CleanUpQuestion,
  /** @deprecated */ isCleanedUp,
} from '../features/import/clean-up.ts'
export { type CleanUpCall, /** @deprecated */ cleanUpSource } from '../features/import/import-source.ts'
export {
  /** @deprecated */ forgetCleanUp,
  /** @deprecated */ listCleanUps,
  type RecordOptions,
  /** @deprecated */ undoCleanUp,
  type UndoOptions,
} from '../features/import/undo.ts'
export {
  type AirflowConfig,
  type AirflowConfigOptions,
  /** @deprecated */ configureAirflow,
} from '../features/lifecycle/airflow-config.ts'
export {
  /** @deprecated */ bringDown,
  /** @deprecated */ bringDownService,
  type StoppedServer,
} from '../features/lifecycle/down.ts'
export { /** @deprecated */ bringUpService } from '../features/lifecycle/up-service.ts'
export {
  /** @deprecated */ bringUpThere,
  /** @deprecated */ placeToBringUp,
  type UpPlace,
} from '../features/lifecycle/up.ts'
export type { Firing } from '../features/monitor/model/alerts.ts'
export { /** @deprecated */ Monitor, type MonitorOptions } from '../features/monitor/monitor.ts'
export {
  type MonitoringFilesOptions,
  /** @deprecated */ setUpMonitor,
  /** @deprecated */ writeMonitoringFiles,
} from '../features/monitor/setup.ts'
export {
  type AllPeople as People,
  /** @deprecated */ changeGroup,
  /** @deprecated */ changePerson,
  type GroupOptions,
  type ListedHolder as Holder,
  /** @deprecated */ listPeople,
  type PersonChanged,
  type PersonOptions,
} from '../features/people/people.ts'
export { /** @deprecated */ compareEnvironments, type CompareEnvironmentsOptions } from '../features/promote/compare.ts'
export type { PromotionStep } from '../features/promote/plan-entry.ts'
export {
  /** @deprecated */ promote,
  type PromoteOptions,
  type Promotion,
  type PromotionPlan,
} from '../features/promote/promote.ts'
export type { OfferedField, TargetPrompts } from '../features/promote/reused-values.ts'
export {
  type Lifted,
  type LiftOptions,
  /** @deprecated */ liftRevocation,
  /** @deprecated */ listRevocations,
  type Revocation,
} from '../features/revoke/lift.ts'
export { /** @deprecated */ revoke, type Revoked, type RevokeOptions } from '../features/revoke/revoke.ts'
export { type CheckOptions, /** @deprecated */ checkRotations } from '../features/rotate/check.ts'
export type { LoginCheck, Rotated, RotateOptions } from '../features/rotate/outcome.ts'
export {
  /** @deprecated */ abandonRotation,
  type RotatedDue,
  /** @deprecated */ rotateDue,
  /** @deprecated */ rotateEntry,
} from '../features/rotate/rotate.ts'
export type { SyncOptions } from '../features/sync/options.ts'
export {
  type FollowCall,
  /** @deprecated */ followDatabase,
  type Following,
  /** @deprecated */ isInStep,
  type OnePass,
  type SyncCall,
  /** @deprecated */ syncOnce,
} from '../features/sync/sync.ts'
export {
  type FoundDeleted,
  type Undeleted,
  type UndeleteOptions,
  /** @deprecated */ undeleteSynced,
} from '../features/sync/undelete.ts'
export type { ConnectionTest } from '../features/test/model/result.ts'
export {
  /** @deprecated */ testConnections,
  type TestConnectionsOptions,
  type TestedConnections,
} from '../features/test/test-connections.ts'
export { type ServedUi, /** @deprecated */ serveUi, type ServeUiOptions } from '../features/ui/serve.ts'
export type { HandOver } from '../features/ui/sign-in-link.ts'
export type { Needed } from '../features/uses/join.ts'
export { /** @deprecated */ listUses, type UsesOptions, type UsesReport } from '../features/uses/list.ts'
export type { EnvironmentComparison } from '../hub/comparison.ts'
export {
  /** @deprecated */ accessOf,
  type EnvSource,
  type FileSource,
  /** @deprecated */ formatHubMessage,
  type Hub,
  type HubAccess,
  type HubFiles,
  /** @deprecated */ hubJsonSchema,
  type HubMessage,
  type HubResult,
  type HubRole,
  /** @deprecated */ loadHub,
  type ResolvedEntry,
  /** @deprecated */ resolveEntries,
} from '../hub/index.ts'
