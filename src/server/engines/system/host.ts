/**
 * The interface through which the system backend (`sys/`) calls the server core. Tests of `sys/` can implement this
 * interface instead of starting the core.
 */
import type { JsonObject, LoginName, TokenEntry } from '../../logical/index.ts'
import type { UserLockoutConfig } from '../../logical/user-lockout.ts'
import type { RateLimits } from '../../quota/index.ts'
import type { PgpRecipient, Rekey, RootGeneration, RootGenerationStatus, ShareBackup } from '../../seal/index.ts'
import type { LeaseTtl, TokenLeases, WrappingTokens } from '../../token/index.ts'
import type { FactsPort } from './facts.ts'
import type { ConfigPort } from './config.ts'
import type { LoggersPort } from './loggers.ts'

/** The tunable settings of a mount. TTLs are in seconds, and 0 inherits the system value. */
export interface MountConfig {
  readonly defaultLeaseTtl: number
  readonly maxLeaseTtl: number
  /** Stored and returned, but has no effect because there is no mount-level cache to disable. */
  readonly forceNoCache: boolean
  readonly listingVisibility: '' | 'hidden' | 'unauth'
  /** Top-level fields that are written to the audit log in plaintext. */
  readonly auditNonHmacRequestKeys: readonly string[]
  readonly auditNonHmacResponseKeys: readonly string[]
  /**
   * The two header lists are stored and returned, but have no effect. Vault uses them for plugins that read or set HTTP
   * headers.
   */
  readonly passthroughRequestHeaders: readonly string[]
  readonly allowedResponseHeaders: readonly string[]
  /** Auth mounts only. Empty means `default-service`. */
  readonly tokenType: string
  /**
   * The lockout settings of an auth mount. Present only after a client has tuned them. Settings that the client left
   * out come from `UNTUNED_USER_LOCKOUT`.
   */
  readonly userLockout?: UserLockoutConfig
}

/** A mount as seen by `sys/mounts` and `sys/auth`. */
export interface MountView {
  /** The mount path, with a trailing slash and without the `auth/` prefix. */
  readonly path: string
  readonly type: string
  readonly description: string
  readonly accessor: string
  readonly uuid: string
  /**
   * These three flags matter only with a cluster or an HSM. They are stored and returned but have no effect, just as in
   * a Vault server that has no cluster and no HSM.
   */
  readonly local: boolean
  readonly sealWrap: boolean
  readonly externalEntropyAccess: boolean
  readonly options: Readonly<Record<string, string>> | null
  readonly config: MountConfig
}

export interface MountsPort {
  list(): readonly MountView[]
  get(path: string): MountView | undefined
  enable(mount: Omit<MountView, 'accessor' | 'uuid'>): Promise<void>
  disable(path: string): Promise<void>
  /** Updates a mount. `decide` receives the mount's latest state and can throw to cancel the update. */
  change(
    path: string,
    decide: (view: MountView) => Partial<Pick<MountView, 'description' | 'config' | 'options'>>,
  ): Promise<void>
}

export interface AuditDeviceView {
  /** The device path, with a trailing slash. */
  readonly path: string
  readonly type: string
  readonly description: string
  readonly options: Readonly<Record<string, string>>
  /** Vault's "do not replicate" flag. Stored and returned, but has no effect. Default: false. */
  readonly local?: boolean
}

export interface AuditPort {
  list(): readonly AuditDeviceView[]
  /** Enables an audit device and returns any warnings for the client. */
  enable(device: AuditDeviceView): Promise<readonly string[]>
  disable(path: string): Promise<void>
  /** Hashes `input` as the device at `path` would. Returns `undefined` if the device does not exist. */
  hash(path: string, input: string): string | undefined
}

export type WrappingPort = Pick<WrappingTokens, 'rewrap' | 'find' | 'take' | 'takeSpent'>

export type QuotasPort = Pick<RateLimits, 'config' | 'list' | 'get' | 'put' | 'delete' | 'configure'>

export type LeasePort = Pick<TokenLeases, 'find' | 'namesBelow' | 'revoke' | 'revokeBelow' | 'tidy'>

export interface ToolsPort {
  random(bytes: number): Buffer
  /** `algorithm` is a Node.js hash name, such as `sha256`. */
  digest(algorithm: string, input: Uint8Array): Buffer
}

/** Provides the data for `sys/plenum/status`. Times are in Unix milliseconds. */
export interface StatusPort {
  about(): AboutView
  auditDevices(): readonly AuditDeviceStatusView[]
}

export interface AboutView {
  readonly started: number
  readonly version: string
  readonly apiVersion: string
  readonly storageType: string
  readonly listeners: readonly string[]
}

export interface AuditDeviceStatusView {
  readonly path: string
  readonly type: string
  readonly place: string
  readonly stored: number
  readonly refused: number
  readonly failingSince: number | undefined
  readonly lastFailure: { readonly reason: string; readonly time: number } | undefined
  /** Disk space in bytes. A value is `undefined` if it is unknown or does not apply. */
  readonly disk:
    | { readonly free: number | undefined; readonly reserve: number; readonly held: number | undefined }
    | undefined
}

export interface LockoutPort {
  /** Returns the usernames and role IDs that are currently locked out, sorted. */
  locked(): readonly LoginName[]
  unlock(accessor: string, alias: string): void
}

/** Access to the active encryption key and its rotation settings. Times are in Unix milliseconds. */
export interface KeysPort {
  active(): { readonly term: number; readonly installed: number; readonly encryptions: number }
  rotation(): RotationView
  setRotation(rotation: RotationView): Promise<void>
  rotate(): Promise<void>
}

export interface RotationView {
  readonly enabled: boolean
  readonly maxOperations: number
  /** The rotation interval in milliseconds. 0 disables time-based rotation. */
  readonly interval: number
}

/** Rekey operations. All methods throw errors with Vault's messages. */
export interface RekeyPort extends Rekey {
  /** Parses PGP keys and returns one recipient per key, in the same order. */
  readPgpKeys(keys: readonly string[]): Promise<readonly PgpRecipient[]>
  /** Returns the backed-up key shares, or `undefined` if there are none. */
  backup(): ShareBackup | undefined
  forgetBackup(): Promise<void>
}

/**
 * Generates a root token from unseal keys. `startFor` accepts a PGP key as a string. All methods throw errors with
 * Vault's messages.
 */
export interface RootGenerationPort extends Omit<RootGeneration, 'startFor'> {
  startFor(pgpKey: string): Promise<RootGenerationStatus>
}

export interface SnapshotsPort {
  /** Streams a snapshot. No resources are held until the first chunk is read. */
  save(): AsyncIterable<Uint8Array>
  /**
   * Replaces the store with a snapshot and leaves the server sealed. With `force`, the snapshot may use different
   * unseal keys than this store.
   * @throws {LogicalError} 400 if the snapshot is rejected, in which case nothing has changed
   */
  restore(upload: AsyncIterable<Uint8Array>, force: boolean): Promise<void>
}

/** This node, as `sys/ha-status` shows it. */
export interface NodeView {
  readonly hostname: string
  readonly version: string
}

export interface ResultantRules {
  readonly root: boolean
  readonly exact: readonly ResultantRule[]
  readonly patterns: readonly ResultantRule[]
}

interface ResultantRule {
  readonly path: string
  readonly capabilities: readonly string[]
}

export interface SystemHost {
  readonly node: NodeView
  readonly facts: FactsPort
  readonly keys: KeysPort
  readonly rekey: RekeyPort
  readonly rootGeneration: RootGenerationPort
  readonly secrets: MountsPort
  readonly auths: MountsPort
  readonly audit: AuditPort
  readonly lockout: LockoutPort
  readonly quotas: QuotasPort
  readonly config: ConfigPort
  readonly status: StatusPort
  /** `undefined` if the host program has no log. */
  readonly loggers: LoggersPort | undefined
  /** The system-wide lease TTLs in seconds, used when a client reads a mount's tune endpoint. */
  readonly leaseTtl: LeaseTtl
  tokenByText(token: string): TokenEntry | undefined
  tokenByAccessor(accessor: string): TokenEntry | undefined
  /** Returns the token's capabilities on `path`, sorted: `['root']`, `['deny']`, or those that its policies grant. */
  capabilities(token: TokenEntry, path: string): readonly string[]
  /** Returns the combined rules of the token's policies, by path. */
  rules(token: TokenEntry): ResultantRules
  /** Checks whether the token has any capability at or under a mount path (including the `auth/` prefix). */
  sees(token: TokenEntry, mountPath: string): boolean
  /**
   * Returns the OpenAPI document for the mounts that the token can see. Without a token, the document includes no
   * mounts (security statement S50).
   */
  openApi(token: TokenEntry | undefined): JsonObject
  /** Returns the secrets or auth mount that contains `path`, with the mount's full path. */
  mountOf(path: string): { readonly view: MountView; readonly fullPath: string } | undefined
  readonly wrapping: WrappingPort
  readonly leases: LeasePort
  readonly tools: ToolsPort
  readonly snapshots: SnapshotsPort
  /** Returns the current time in Unix milliseconds. */
  readonly now: () => number
  /**
   * Moves a mount. Both paths are full request paths (including `auth/`) with a trailing slash. Resolves after
   * everything issued under the old path has been revoked.
   * @throws {LogicalError} if `from` is not a movable mount, or `to` is unavailable
   */
  remount(from: string, to: string): Promise<void>
  uuid(): string
  seal(): Promise<void>
}
