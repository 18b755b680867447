/**
 * Airflow integration: connections and variables in every format that Airflow reads or writes (URI, JSON, stored in
 * Vault, encrypted in its database), and the settings that connect Airflow to Vault.
 */
export {
  CONNECTION_FIELDS,
  type Connection,
  type ConnectionField,
  isJsonObject,
  type JsonObject,
  jsonObjectOf,
  parseJsonText,
  normalizeConnType,
  normalizedTypeText,
} from './connection.ts'
export { parseConnectionJson } from './connection-json.ts'
export { AirflowFormatError } from './errors.ts'
export { numbersSurvive } from './exact-numbers.ts'
export { exportedConnection, type ExportedConnection } from './exported.ts'
export { Fernet, FernetError } from './fernet.ts'
export { checkConnectionId, checkVariableKey, connectionEnvName, type IdFinding, variableEnvName } from './ids.ts'
export {
  type AirflowReading,
  type ProviderGeneration,
  type ReadConnection,
  readStoredConnection,
  readStoredVariable,
  UNKNOWN_KEYS,
} from './reading.ts'
export {
  MANAGED_CA,
  MANAGED_SERVICES,
  managedCaText,
  type ManagedService,
  managedSettingsText,
  mwaaProvider,
  SERVICE_OPTIONS,
  SERVICE_TITLES,
} from './managed-services.ts'
export { indirectOption, SENSITIVE_OPTIONS } from './options.ts'
export {
  type ComposeService,
  environmentName,
  renderComposeService,
  renderSettings,
  type SettingsFormat,
} from './render.ts'
export { isMaskedBy, isSensitiveName } from './sensitive-names.ts'
export {
  type AirflowSetting,
  type AirflowSettings,
  AGENT_TOKEN,
  BACKEND,
  type BackendOptions,
  backendKwargs,
  type KwargsOptions,
  platformKwargsText,
  type SettingsOptions,
  secretsSettings,
  shellQuote,
} from './settings.ts'
export { shellWords } from './shell-words.ts'
export { storedConnection, storedVariable } from './stored.ts'
export { hasSpilledPassword } from './spilled-password.ts'
export { formatConnectionUri, keepCase, parseConnectionUri, parseUnambiguousUri, uriExtraText } from './uri.ts'
export { shippedProvider } from './shipped-provider.ts'
export {
  AirflowVersionError,
  briefVersion,
  FIRST_WITH_JWT,
  isSkippedAirflow,
  logsInWithJwt,
  newerVersionNotes,
  supportedRelease,
  supportsPathLists,
  type Provider,
  providerOf,
  TESTED,
  versionWarnings,
} from './versions.ts'
export { envItems, objectName, POD_FILES } from './pod-layout.ts'
export { type PodTemplate, renderPodTemplate } from './pod-template.ts'
export { type ProcessKind, type TeamProcess, teamProcess } from './team-process.ts'
export { fieldLabelled } from './field-synonyms.ts'
export { type FormField, formOf, isSecretField } from './connection-types.ts'
export { credentialFields, isSigningSecret } from './credential-fields.ts'
export { nearestWord, nearIds } from './near-ids.ts'
export {
  connectionProblems,
  dropsFernetKey,
  fernetKeyProblems,
  type FormatProblem,
  valueProblems,
} from './value-formats.ts'
