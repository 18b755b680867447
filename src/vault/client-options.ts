/** Options for a `VaultClient` and for its individual requests. */
import type { AdaptiveLimit } from '../base/concurrency/index.ts'
import type { Json, Sensitive } from '../base/sensitive/index.ts'
import type { Cluster } from './cluster.ts'
import type { PlainCredentials } from './credentials.ts'
import type { LocalServer } from './local.ts'
import type { TokenProvider } from './token-providers.ts'

export interface VaultClientOptions {
  /**
   * The server's `http://` or `https://` URL, with an optional path prefix for a proxy. Must not contain credentials or
   * a query.
   */
  readonly address: string
  /** The setting that the address comes from, such as `VAULT_ADDR`, for error messages. Default: `the address`. */
  readonly addressFrom?: string | undefined
  /** A custom hint for 'vault-denied' errors from this server. Default: the generic hint. */
  readonly deniedHint?: string | undefined
  /** A custom hint for 'vault-tls' errors from this server. Default: the generic hint. */
  readonly tlsHint?: string | undefined
  /** A custom hint for 'vault-unreachable' errors from this server. Default: the generic hint. */
  readonly unreachableHint?: string | undefined
  /** The URL of a proxy, as in VAULT_PROXY_ADDR: `http`, `https` or `socks5`, with optional credentials. Default: none. */
  readonly proxy?: string | Sensitive<string> | undefined
  /**
   * The addresses of other nodes in the same cluster. The client sends requests to the active node, and fails over to
   * another node if the active node is sealed or does not respond. Default: none.
   */
  readonly otherAddresses?: readonly string[] | undefined
  /** The token provider: `staticToken`, `fileToken`, `appRoleToken`, `noToken`, or a custom implementation. */
  readonly tokens: TokenProvider
  /**
   * Sent as X-Vault-Namespace, except for paths that exist only in the root namespace, such as `sys/audit`. Default:
   * none.
   */
  readonly namespace?: string | undefined
  /**
   * Tags this client's reads and logins in the audit log. The string is sent as the name of an extra request parameter,
   * which Vault logs but otherwise ignores. Default: none.
   */
  readonly mark?: string | undefined
  /** The CA certificates, in PEM format, used to verify the server. They replace the built-in CAs. */
  readonly caCert?: string | undefined
  /** The client certificate in PEM format. Requires `clientKey`. */
  readonly clientCert?: string | undefined
  readonly clientKey?: string | undefined
  /** The name to expect in the server's certificate, if it differs from the host in the address. */
  readonly tlsServerName?: string | undefined
  /**
   * Disables certificate verification. NOT SAFE: anyone who can intercept the traffic can read the token. Default
   * false.
   */
  readonly skipVerify?: boolean | undefined
  /** The timeout for one call in ms, including retries and the delays between them. 0 disables it. Default 60,000. */
  readonly timeoutMs?: number | undefined
  /**
   * The maximum number of retries. Default 2. Separately, if the cluster has no active node, the client waits up to 30
   * s for a node to become active. 0 disables both the retries and the wait.
   */
  readonly maxRetries?: number | undefined
  /** The maximum size of a response in bytes. Default 32 MiB. */
  readonly maxResponseBytes?: number | undefined
  /** The maximum number of connections to the server, which also limits concurrent requests. Default 32. */
  readonly connections?: number | undefined
  /**
   * An adaptive concurrency limit to use instead of `connections` (see `newPace`). Share it between all clients of the
   * same server.
   */
  readonly pace?: AdaptiveLimit | undefined
  /**
   * Pass the same `Cluster` to all clients of one server. This has three effects:
   * - Each client can read what another client has just written.
   * - `writeSecret` retries a write that was lost during a failover.
   * - After a 429, all clients wait for the rate limit to reset. This wait does not count as a retry.
   */
  readonly cluster?: Cluster | undefined
  /** A Unix socket to use for all connections, regardless of the address. Default: none. */
  readonly socketPath?: string | undefined
  /** An in-process server. If set, the client opens no connections, and `address` is used only in messages. */
  readonly local?: LocalServer | undefined
  /** Returns a number in [0, 1) for retry jitter. Default Math.random. */
  readonly random?: (() => number) | undefined
  /** Waits between attempts. Default: a real timer. */
  readonly sleep?: ((ms: number, signal?: AbortSignal) => Promise<void>) | undefined
  /** Returns the current time in Unix ms. Default Date.now. */
  readonly now?: (() => number) | undefined
}

/** `VaultClientOptions` with credentials as plain strings: `{ address, roleId, secretId }` or `{ address, token }`. */
export type PlainVaultClientOptions = Omit<VaultClientOptions, 'address' | 'tokens'> &
  PlainCredentials & {
    /** See `VaultClientOptions`. The type allows undefined, but the constructor throws if the address is not set. */
    readonly address: string | undefined
  }

export interface VaultRequestOptions {
  /** The JSON body. If it is `Sensitive`, its values are also redacted from the server's error messages. */
  readonly body?: Json | Sensitive<Json> | undefined
  /**
   * Transfers a binary snapshot. To upload a snapshot, pass its bytes. To download one (at most 1 GiB), pass 'wanted'.
   * The response then has the bytes in its `archive` field.
   *
   * Snapshot requests can take up to ten minutes and are sent without a namespace. They do not work with an in-process
   * server.
   */
  readonly archive?: Uint8Array | 'wanted' | undefined
  readonly query?: Readonly<Record<string, string>> | undefined
  /** Cancels the request. The call then rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined
  /** Default: `application/merge-patch+json` for PATCH, otherwise `application/json`. */
  readonly contentType?: string | undefined
  /** Asks Vault to wrap the response. The value is the TTL of the wrapping token, in seconds. */
  readonly wrapSeconds?: number | undefined
  /**
   * Whether to retry a write after a 5xx response. After such a response, it is unknown whether the write was applied.
   * Default true.
   * - false: never retry. The error's `effect` shows whether the write may have been applied.
   * - 'checked': retry only if the cluster had no active node. Use this for writes that the server rejects when
   *   repeated, such as check-and-set. If the server rejects the retry, the error's `effect` is 'unknown'.
   */
  readonly retry?: boolean | 'checked' | undefined
  /**
   * Preserves the numbers in the response that JavaScript would alter (`1.0`, integers above 2^53). Each such number is
   * returned as an object that contains its original text. If that object is later sent in a request body, it is
   * serialized as the original text. Default false.
   */
  readonly exactNumbers?: boolean | undefined
  /** Sends the request without awaiting the client's `beforeWrite`. Default false. */
  readonly skipsBeforeWrite?: boolean | undefined
  /** Does not retry with a new token after a 403. Default false. */
  readonly keepsToken?: boolean | undefined
}
