/**
 * The contract between the request pipeline and the backends that it routes to: engines, auth methods and the system
 * backend. The term "logical" comes from OpenBao.
 *
 * Invariant: backends make no access decisions. Before `handle` is called, the pipeline has checked the token and the
 * policy. The pipeline also audits the request. These steps cannot be bypassed. A backend sees paths relative to its
 * mount.
 */
import type { JsonObject, JsonValue } from '../../base/json/json.ts'

/**
 * The requested operation, in Vault's terms. A write is `create` if the backend's `exists` method returns false, and
 * `update` otherwise. `scan` is OpenBao's recursive list.
 */
export type Operation = 'create' | 'read' | 'update' | 'patch' | 'delete' | 'list' | 'scan'

/**
 * A token's properties, as used by the pipeline and the token endpoints. Never contains the token itself. Times are in
 * Unix milliseconds and durations in seconds.
 */
export interface TokenEntry {
  /** The storage key: `h` followed by a salted HMAC of the token. Empty for batch tokens, which are not stored. */
  readonly id: string
  readonly type: 'service' | 'batch'
  /** 24 base62 characters. Empty for a batch token. */
  readonly accessor: string
  /** `id` of the parent, empty for an orphan. */
  readonly parent: string
  readonly orphan: boolean
  /** Sorted, lower case, without duplicates. `['root']` for a root token. */
  readonly policies: readonly string[]
  /** The request path that created the token: `auth/approle/login`, `auth/token/create`, `auth/token/root`. */
  readonly path: string
  readonly meta: Readonly<Record<string, string>> | null
  readonly displayName: string
  /** Uses left; 0 is unlimited. */
  readonly numUses: number
  readonly creationTime: number
  /** The TTL at creation, or 0 for a token that does not expire. */
  readonly creationTtl: number
  /** `null` for a token that does not expire. */
  readonly expireTime: number | null
  readonly explicitMaxTtl: number
  readonly period: number
  readonly renewable: boolean
  readonly lastRenewal: number | null
  readonly boundCidrs: readonly string[]
  readonly entityId: string
  readonly noDefaultPolicy: boolean
  /** The token role that a stored token was created with. Empty for new tokens, because this server has no token roles. */
  readonly role: string
}

/**
 * The result of a successful login. Login handlers never build an `auth` block themselves: they return this grant, and
 * the request pipeline creates the token from it (security statement S19).
 */
export interface AuthGrant {
  /**
   * The part of the token's display name that follows the mount path, such as `bob` in `userpass-bob`. If empty, the
   * display name is just the mount path.
   */
  readonly displayName: string
  readonly policies: readonly string[]
  readonly metadata: Readonly<Record<string, string>>
  readonly tokenType: 'service' | 'batch' | 'default'
  /** Seconds; 0 means the mount's default. */
  readonly ttl: number
  readonly maxTtl: number
  readonly explicitMaxTtl: number
  readonly period: number
  readonly numUses: number
  readonly renewable: boolean
  readonly boundCidrs: readonly string[]
  readonly noDefaultPolicy: boolean
}

/** The `auth` block of a response. */
export interface AuthBlock {
  /** The token, in plaintext. Empty if the endpoint must not reveal it (renewal by accessor). */
  readonly clientToken: string
  readonly accessor: string
  /** Used only in the audit log, as in Vault. */
  readonly displayName: string
  readonly policies: readonly string[]
  /** Used only in the audit log. */
  readonly noDefaultPolicy: boolean
  readonly metadata: Readonly<Record<string, string>> | null
  readonly leaseDuration: number
  readonly renewable: boolean
  readonly entityId: string
  readonly tokenType: 'service' | 'batch'
  readonly orphan: boolean
  readonly numUses: number
}

/** The `wrap_info` that a caller receives instead of a wrapped response. */
export interface WrapInfo {
  /** The wrapping token, in plaintext. */
  readonly token: string
  readonly accessor: string
  /** Seconds. */
  readonly ttl: number
  /** Unix milliseconds. */
  readonly creationTime: number
  /** The path of the request whose response was wrapped. */
  readonly creationPath: string
  /** The accessor of the wrapped token or secret ID. Empty if the response contains neither. */
  readonly wrappedAccessor: string
}

export interface LogicalRequest {
  /** The request's UUID, included in the response and the audit log. */
  readonly id: string
  readonly operation: Operation
  /** The mount path, with a trailing slash: `secret/`, `auth/approle/`. */
  readonly mountPoint: string
  /**
   * The decoded path relative to the mount, without a leading slash. For a list or scan, it is empty or ends in `/`.
   */
  readonly path: string
  /** The body fields, or the query parameters of a read. Numbers in a query are strings. */
  readonly data: JsonObject
  /** `undefined` on unauthenticated paths. */
  readonly caller: TokenEntry | undefined
  /**
   * The client's token, for the `-self` endpoints. On unauthenticated paths, the pipeline does not validate this token.
   */
  readonly clientToken: string
  /** True if the caller is root or has the `sudo` capability on this path. */
  readonly sudo: boolean
  /** The peer's address, without port. */
  readonly remoteAddress: string
  /** The response-wrapping TTL, in seconds. If 0 or omitted, the response is not wrapped. */
  readonly wrapTtl?: number
  /** The streamed body, for the few paths that accept binary data instead of JSON. Not written to the audit log. */
  readonly upload?: AsyncIterable<Uint8Array>
}

/** A binary response that is generated on the fly. It acquires no resources until the first chunk is requested. */
export interface ByteStream {
  readonly contentType: string
  readonly chunks: AsyncIterable<Uint8Array>
}

export type LogicalResponse =
  /**
   * No data. Read and list respond with 404 and `{"errors":[]}`. Other operations respond with 204, or 200 if there are
   * warnings.
   */
  | { readonly kind: 'none'; readonly warnings?: readonly string[] }
  | {
      readonly kind: 'data'
      readonly data: JsonObject
      /**
       * The `lease_duration` field of the response, in seconds. It is only reported: no lease is created. The value
       * `default` stands for the mount's default lease TTL. If omitted, 0 is reported.
       */
      readonly leaseDuration?: number | 'default'
      readonly warnings?: readonly string[]
    }
  /** 404 with a full response envelope, used for a deleted KV version. */
  | { readonly kind: 'gone'; readonly data: JsonObject | null; readonly warnings?: readonly string[] }
  /**
   * A list. The backend sorts `keys`, and an empty list results in 404. The fields in `more`, such as `key_info`, are
   * added next to `keys`.
   */
  | {
      readonly kind: 'list'
      readonly keys: readonly string[]
      readonly more?: JsonObject
      readonly warnings?: readonly string[]
    }
  /** A successful login. The pipeline creates the token. */
  | { readonly kind: 'grant'; readonly grant: AuthGrant; readonly warnings?: readonly string[] }
  /** The `auth` block of a token that has just been created or renewed, for example by an `auth/token` endpoint. */
  | { readonly kind: 'auth'; readonly auth: AuthBlock; readonly warnings?: readonly string[] }
  /** A previously built and stored response, sent unchanged. */
  | {
      readonly kind: 'raw'
      readonly status: number
      readonly body: string
      readonly warnings?: readonly string[]
    }
  /** 200 with a binary body, which is not written to the audit log. */
  | { readonly kind: 'stream'; readonly stream: ByteStream; readonly warnings?: never }
  /** A wrapped response, which is retrieved with the wrapping token. */
  | { readonly kind: 'wrapped'; readonly info: WrapInfo; readonly warnings?: readonly string[] }
  /** 202 with warnings, for work that has been started but not finished. */
  | { readonly kind: 'accepted'; readonly warnings: readonly string[] }

/**
 * Identifies who is logging in, such as a username at one auth mount. Each `LoginName` has its own count of failed
 * logins and its own identity entity.
 */
export interface LoginName {
  /** The accessor of the auth mount. */
  readonly accessor: string
  /** The name returned by `Backend.aliasOf`. */
  readonly alias: string
}

export interface Backend {
  /** `kv`, `approle`, `token`, `system`, ... */
  readonly type: string
  /** Returns true if the path (relative to the mount) needs no token. */
  isUnauthenticated(path: string): boolean
  /** Returns true if the path (relative to the mount) also requires `sudo`. */
  needsSudo(path: string): boolean
  /**
   * Returns whether something exists at the path, which decides whether a write is an `update` or a `create`. Returns
   * `undefined` for paths where every write is an `update`.
   */
  exists(path: string, caller?: TokenEntry): boolean | undefined
  /**
   * Returns the normalized username or known role ID from a login request. Returns `undefined` for any other
   * request. Implemented by auth methods that count failed logins.
   */
  aliasOf?(path: string, data: JsonObject): string | undefined
  /**
   * Handles a request.
   * @throws {LogicalError} for any error that a client can cause. Any other error is a bug and becomes a generic 500.
   */
  readonly handle: (request: LogicalRequest) => LogicalResponse | Promise<LogicalResponse>
  /**
   * Prepares this engine to be replaced by another version, as in an upgrade from KV version 1 to 2. The engine rejects
   * all later requests. Resolves once all pending writes are stored.
   * @throws {LogicalError} if the stored data cannot be migrated
   */
  retire?(): Promise<void>
  /** Resolves once all data stored by an earlier version of the engine has been migrated. */
  takeOver?(): Promise<void>
}

export type { JsonObject, JsonValue }
