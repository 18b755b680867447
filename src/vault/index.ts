/**
 * A typed client for HashiCorp Vault, OpenBao and Plenum's embedded server. `api/client.ts` publishes a part of it.
 *
 * ```ts
 * const client = new VaultClient({ address: 'https://vault.example.com:8200', roleId, secretId })
 * const { user, password } = await readFields(client, 'secret', 'projects/trading/exchange', ['user', 'password'])
 * ```
 *
 * Failed requests throw a `VaultError` with a stable `code`. Invalid settings or paths throw a `VaultUsageError`.
 * Except in `readFields`, secret values are wrapped in `Sensitive`, which hides them when printed. Call `reveal()` to
 * get the value.
 */
export type { Json } from '../base/sensitive/index.ts'
export { Sensitive, sensitive } from '../base/sensitive/index.ts'
export {
  deleteRole,
  destroySecretId,
  generateSecretId,
  listRoles,
  listSecretIds,
  lookupSecretId,
  type NewSecretId,
  readRole,
  readRoleId,
  type SecretIdInfo,
  writeRole,
  writeRoleId,
} from './approle.ts'
export { isAuthConfigured, readAuthConfig, readDefaultRole, writeAuthConfig } from './auth-config.ts'
export { type CertificateFiles, type ClientCertificates, readCertificates } from './certificates.ts'
export { Cluster } from './cluster.ts'
export type { LocalServer } from './local.ts'
export { VaultClient } from './client.ts'
export { newPace } from './paces.ts'
export type { PlainVaultClientOptions, VaultClientOptions, VaultRequestOptions } from './client-options.ts'
export type { Credentials, PlainCredentials } from './credentials.ts'
export type { JsonRecord } from './decode.ts'
export { readVaultEnvironment, type VaultEnvironment } from './environment.ts'
export {
  type VaultCall,
  type VaultEffect,
  VaultError,
  type VaultErrorCode,
  type VaultErrorDetails,
  type VaultMethod,
  type VaultUsageCode,
  VaultUsageError,
} from './errors.ts'
export {
  createGroup,
  createGroupAlias,
  deleteGroup,
  findGroup,
  type GroupAlias,
  type IdentityGroup,
  writeGroupPolicies,
} from './groups.ts'
export type { SecretData } from './kv-mount.ts'
export { listPlainSecrets, readPlainSecret } from './kv1.ts'
export {
  deleteSecret,
  deleteSecretVersion,
  listAllSecrets,
  listSecrets,
  patchCustomMetadata,
  readFields,
  type ReadSecretOptions,
  readMetadata,
  readSecret,
  readSecretVersions,
  removeSecret,
  type SecretMetadata,
  type SecretRead,
  type SecretVersion,
  type SecretVersions,
  undeleteSecretVersion,
  writeCustomMetadata,
} from './kv2.ts'
export { writeSecret } from './kv2-mount.ts'
export { readVersions } from './kv2-history.ts'
export type { SecretSettings } from './kv2-settings.ts'
export { listSecretVersions, readSubkeys } from './kv2-no-read.ts'
export { againAfterLostAnswer, isLostAnswer } from './lost-response.ts'
export {
  type AppRoleCredentials,
  type LoginResult,
  type LoginTransport,
  loginAppRole,
  loginUser,
  type PlatformCredentials,
} from './login.ts'
export { encodePath } from './path.ts'
export type { VaultAnswer } from './responses.ts'
export { joinRaft, type RaftMember, readLeader, readRaftMembers } from './raft.ts'
export { generateRoot, listRootTokens } from './root-token.ts'
export { enableAuditDevice, listAuditDevices, type RateLimit, readRateLimit, writeRateLimit } from './safeguards.ts'
export {
  type InitialKeys,
  initialize,
  type KeySplit,
  makeRecoveryKeys,
  type SealStatus,
  sealStatus,
  unseal,
} from './seal.ts'
export { openSecrets, type ServiceField, type ServiceOptions, type ServiceSecrets } from './service.ts'
export { disableLockout, disableLockoutCommand, listLockedOut, unlockUser } from './lockout.ts'
export { restoreSnapshot, saveSnapshot } from './snapshot.ts'
export {
  type AuthMountInfo,
  capabilitiesSelf,
  deletePolicy,
  type EnableEngineOptions,
  type EnableOptions,
  enableAuth,
  enableSecretsEngine,
  health,
  listPolicies,
  type MountInfo,
  nodeAddresses,
  readAuthMounts,
  readMount,
  readMounts,
  readEngines,
  type Engine,
  readPolicy,
  type VaultHealth,
  serverTime,
  writePolicy,
} from './sys.ts'
export { createChildToken, lookupSelf, revokeSelf, type TokenInfo } from './token.ts'
export {
  type AppRoleTokenOptions,
  appRoleToken,
  fileToken,
  noToken,
  platformToken,
  type PlatformTokenOptions,
  staticToken,
  type TokenProvider,
} from './token-providers.ts'
export { Relay, type Relayed } from './relay.ts'
export {
  deleteUser,
  listSignedIn,
  listUsers,
  readUserPolicies,
  revokeLogins,
  type UserPlace,
  writeUser,
} from './userpass.ts'
export type { VaultRequester } from './requester.ts'
export { wrapData, type Wrapped } from './wrapping.ts'
export { listTokens, type StoredToken, revokeAccessor } from './accessors.ts'
