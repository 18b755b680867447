/**
 * Loads and validates plenum.yaml, and defines each entry's Vault path (`layout.ts`) and who may read it (`access/`).
 * This is the only folder that maps Airflow's concepts to Vault's. It opens no connections, writes nothing and reads
 * files only through its caller.
 *
 *   loadHub        parses the text into a Hub, or lists all of its errors
 *   resolveEntry   resolves an entry's references, such as { env: NAME }, to values
 *   assembleData   builds the data to store in Vault from an entry's fields (flattenData is the reverse)
 *   declareEntries adds entries to the text of plenum.yaml
 *   accessOf       builds a hub's policies and roles
 */
export { namePrefix } from './access/access-policies.ts'
export { declaredName, declaredPath, describeNeighbours, locationUnder, prefixOf, translatePath } from './prefix.ts'
export { isTimerRole, TIMER, timerRoleName } from './access/timers.ts'
export {
  accessOf,
  excludedCopies,
  folderOfPolicy,
  grantPolicies,
  grantPolicyText,
  type HubAccess,
  layoutPolicies,
  platformMethods,
  POLICY_MARK,
  projectOfRole,
  roleOf,
  shortRoleName,
  teamCiName,
  vaultRoles,
  withoutCopies,
  withoutCopiesAt,
} from './access/access.ts'
export {
  asPlatformLogin,
  attachPolicyHint,
  hasExternalLogin,
  isVaultRole,
  keepsOwnLogin,
} from './access/external-login.ts'
export type { HubRole, RolePurpose, VaultRole } from './access/role.ts'
export { type Declaration, type DeclaredAddition, declareEntries, HubEditError } from './edit/declare.ts'
export { readUri, URI_FIELD } from './connection-uri.ts'
export { isOverridden } from './override-merge.ts'
export { decidingPath, declarationPath, overridePath, overridePaths, valuePath } from './edit/declaration-path.ts'
export { parsePort, PORT_TEXT } from './port.ts'
export { renameKey, setValue, writtenAt } from './edit/yaml-edit.ts'
export { NotEditable } from './edit/yaml-insert.ts'
export { quotedKey, quotedText } from './edit/yaml-quote.ts'
export { entryName, restoreHint } from './entry-name.ts'
export { defaultExternalHint, externalHint } from './external.ts'
export { assembleData, comparedFields, flattenData } from './entry-data.ts'
export { type Dotenv, type DotenvStatement, type DotenvValue, parseDotenv, statementsOf } from './dotenv.ts'
export { type FileSource, type HubFiles, readEnvLayers } from './env-layers.ts'
export type { EnvSource } from './dotenv.ts'
export { joinFieldPath, splitFieldPath } from './field-path.ts'
export type {
  BrokenReference,
  DeclaredEntry,
  DeclaredPipeline,
  Fields,
  Hub,
  HubMessage,
  HubResult,
  Pipeline,
  PipelineScope,
  PlatformLogin,
  Position,
  Project,
  Reference,
  ResolvedField,
  VaultTarget,
  YamlLocation,
} from './hub.ts'
export {
  type AirflowLocation,
  AUTO_PYTHON,
  type ComposeLocation,
  type KubernetesLocation,
} from './schema/location-schema.ts'
export { describeDecodeFailure, type FileContent, readFileValue } from './file-text.ts'
export { MAX_HUB_SIZE, readHubText } from './hub-text.ts'
export { hubJsonSchema, projectJsonSchema } from './schema/json-schema.ts'
export {
  type EntryPaths,
  foldersOfProject,
  OBJECT_KINDS,
  objectFolder,
  type ObjectKind,
  objectPath,
  optionKey,
  OWN_ROOT,
  ownFolder,
  pathsOfObject,
  pendingRevocationsPath,
  projectFolder,
  projectNamed,
  SHARED,
  teamFolders,
  vaultNameOf,
  REVOKED_KINDS,
  revokedFolder,
  revokedPath,
} from './layout.ts'
export { isMisreadValue, loadHub, type LoadOptions, type ReferenceCheck } from './load.ts'
export {
  copyMarks,
  type CustomMetadata,
  HUB,
  IMPORT_VERSIONS,
  interruptedHistory,
  MOVED,
  RENAMED_FROM,
  isImportedOrSynced,
  isCopy,
  isMarked,
  isMarkedFor,
  isMarkedForOther,
  isUnchangedCopy,
  MANAGED_BY,
  type MarkedSource,
  marksOf,
  mergeMarks,
  OWN_KEYS,
  PROJECT,
  PROMOTED,
  SOURCE,
  TIMER_DUE,
  WRITTEN_VERSION,
  writtenVersion,
} from './formats/marks.ts'
export { copiedMarks, versionMap } from './formats/mark-table.ts'
export { DATABASE_OPTIONS, mayShareUser } from './database-users.ts'
export { copyLoginMark, loginMark, type LoginState, readLoginMark } from './formats/login-mark.ts'
export { describeReference, formatHubMessage, formatPosition, unsetVariable } from './messages.ts'
export { isLinked, isOutsidePath, sourceName, type SourceReference } from './allow-list.ts'
export {
  brokenReference,
  type Contest,
  contestRefusal,
  contestsOf,
  isSameSource,
  type ReferenceUse,
  referenceUses,
  unlistedUses,
} from './contested-references.ts'
export { isWithinFolder, realPath } from './real-path.ts'
export {
  guardOf,
  HubReferenceError,
  resolveEntries,
  type ResolvedEntry,
  resolveEntry,
  type ResolveOptions,
  resolveText,
  type ValueSource,
} from './resolve.ts'
export { fieldsOf, objectIn, textOf } from './stored-fields.ts'
export { isSampleFile, SAMPLE, valueSource } from './value-source.ts'
export { accessOfProject, hubOfProject, projectsLeftOut } from './project-part.ts'
export {
  centralReader,
  lookupFoldersOf,
  isMeantFor,
  isReader,
  isAdminProject,
  isRoleInUse,
  readerOfProject,
  readersOf,
} from './access/readers.ts'
export { VERIFY_SECRET_ID_TTL, grantedCopies, sharedSources } from './access/team-ci-policy.ts'
export { locationOfRole, roleIdOf, type RoleLocation, parseRoleLocation } from './access/role-location.ts'
export { isProjectName, PROJECT_NAME_FORM } from './rules/names.ts'
export { admitsAccount, type ServiceAccount, serviceAccountsOf } from './access/platform-login.ts'
export { KUBERNETES_TOKEN } from './schema/platform-login-schema.ts'
export { catalogOf } from './formats/catalog.ts'
export { appliedCatalogName, type CatalogEntry, catalogFolder, catalogPath } from './formats/catalog-format.ts'
export {
  type Grant,
  grantPolicy,
  grantsOf,
  isGrantPolicy,
  newIdsOf,
  peopleMount,
  personPolicyPrefix,
  sharedEntriesOf,
  singlePathsOf,
  type PeopleHub,
} from './access/people-policies.ts'
export type { PersonRole } from './access/people-roles.ts'
export { ADMINISTRATORS, DEFAULT_ADMIN, oidcRole, personPolicy, SESSION } from './access/sign-in.ts'
export type { UiHub } from './formats/ui-format.ts'
export { AUTH_MOUNT } from './access/access-policies.ts'
export { type PolicyRule, policyText } from './access/policy-text.ts'
export { roleSettings, SETTING_NAMES } from './access/role-settings.ts'
export {
  boundClaims,
  isPipelineRole,
  mountOfBranchPolicy,
  pipelineFile,
  type PipelineJob,
  pipelineName,
  pipelineRole,
  pipelinesOf,
} from './access/pipeline-roles.ts'
export { isPlainName, pipelineKeys } from './rules/pipelines.ts'
export type { DeclaredTest, RotationRule } from './hub.ts'
export { DEFAULT_RECIPE } from './alphabets.ts'
export { denialsIn, hasDenial, REVOCATION_HEAD, withDenial, withoutDenials } from './access/denials.ts'
export { problemsOfData, problemsOfFields, problemsOfResolved, type ValueProblem } from './value-problems.ts'
export { isConfined, namesIn, operatorName, withLeftovers, withoutLeftovers } from './access/confinement.ts'
