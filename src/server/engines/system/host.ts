/**
 * The interface through which the system backend (`sys/`) calls the server core. Tests of `sys/` can implement this
 * interface instead of starting the core.
 */
import type { LoginName, TokenEntry } from '../../logical/index.ts'
import type { UserLockoutConfig } from '../../logical/user-lockout.ts'
import type { LeaseTtl, TokenLeases, WrappingTokens } from '../../token/index.ts'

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
  enable(device: AuditDeviceView): Promise<void>
  disable(path: string): Promise<void>
  /** Hashes `input` as the device at `path` would. Returns `undefined` if the device does not exist. */
  hash(path: string, input: string): string | undefined
}

export type WrappingPort = Pick<WrappingTokens, 'rewrap' | 'find' | 'take' | 'takeSpent'>

export type LeasePort = Pick<TokenLeases, 'find' | 'namesBelow' | 'revoke' | 'revokeBelow' | 'tidy'>

export interface LockoutPort {
  /** Returns the usernames and role IDs that are currently locked out, sorted. */
  locked(): readonly LoginName[]
  unlock(accessor: string, alias: string): void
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

export interface SystemHost {
  readonly secrets: MountsPort
  readonly auths: MountsPort
  readonly audit: AuditPort
  readonly lockout: LockoutPort
  /** The system-wide lease TTLs in seconds, used when a client reads a mount's tune endpoint. */
  readonly leaseTtl: LeaseTtl
  tokenByText(token: string): TokenEntry | undefined
  tokenByAccessor(accessor: string): TokenEntry | undefined
  /** Returns the token's capabilities on `path`, sorted: `['root']`, `['deny']`, or those that its policies grant. */
  capabilities(token: TokenEntry, path: string): readonly string[]
  /** Checks whether the token has any capability at or under a mount path (including the `auth/` prefix). */
  sees(token: TokenEntry, mountPath: string): boolean
  /** Returns the secrets or auth mount that contains `path`, with the mount's full path. */
  mountOf(path: string): { readonly view: MountView; readonly fullPath: string } | undefined
  readonly wrapping: WrappingPort
  readonly leases: LeasePort
  readonly snapshots: SnapshotsPort
  /** Returns the current time in Unix milliseconds. */
  readonly now: () => number
  seal(): Promise<void>
}
