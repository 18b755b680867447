/** The options of a `VaultClient`, and of each of its requests. */
import type { Pace } from '../base/concurrency/index.ts'
import type { Json, Sensitive } from '../base/sensitive/index.ts'
import type { Cluster } from './cluster.ts'
import type { PlainCredentials } from './credentials.ts'
import type { LocalServer } from './local.ts'
import type { TokenProvider } from './token-providers.ts'

export interface VaultClientOptions {
  /** `http://` or `https://`, host, port, and a path prefix if a proxy has one. No user, password or query. */
  readonly address: string
  /** The setting that the address comes from, such as `VAULT_ADDR`, for error messages. Default: `the address`. */
  readonly addressFrom?: string | undefined
  /** The advice for 'vault-denied' from this server. Default: the advice for any Vault. */
  readonly deniedHint?: string | undefined
  /** The same for 'vault-tls'. */
  readonly tlsHint?: string | undefined
  /**
   * Addresses of further nodes of the same cluster. The client finds the active node and asks it; when that one does
   * not answer or is sealed, it asks another. Default: none.
   */
  readonly otherAddresses?: readonly string[] | undefined
  /** Where tokens come from: `staticToken`, `fileToken`, `appRoleToken`, `noToken`, or your own. */
  readonly tokens: TokenProvider
  /** Sent as X-Vault-Namespace, except to paths that only the root namespace has, such as `sys/audit`. Default: none. */
  readonly namespace?: string | undefined
  /** A parameter that goes with each read and login. Vault ignores it, and its audit log shows it. Default: none. */
  readonly mark?: string | undefined
  /** PEM text of the CA or CAs that sign the server's certificate. They replace the built-in ones. */
  readonly caCert?: string | undefined
  /** PEM text; goes with `clientKey`. */
  readonly clientCert?: string | undefined
  readonly clientKey?: string | undefined
  /** The name to expect in the server's certificate, when it is not the address's. */
  readonly tlsServerName?: string | undefined
  /** Accept any certificate. NOT SAFE: anybody on the network between can read the token. Default false. */
  readonly skipVerify?: boolean | undefined
  /** Time limit of one call, with its retries and the waits between them, in ms. 0: no limit. Default 60,000. */
  readonly timeoutMs?: number | undefined
  /**
   * Attempts after the first. Default 2. Unless this is 0, the client also waits up to 30 s for a cluster that has no
   * active node.
   */
  readonly maxRetries?: number | undefined
  /** The most bytes that one answer may have. Default 32 MiB. */
  readonly maxResponseBytes?: number | undefined
  /** The most connections to the server, and so the most requests under way at once. Default 32. */
  readonly connections?: number | undefined
  /**
   * Replaces `connections`: finds out how many requests at once suit the server (see `newPace`). Clients of one server
   * share it.
   */
  readonly pace?: Pace | undefined
  /**
   * What is known of the nodes behind the address. Clients of one server share it, so that each can read what another
   * has just written. With it, `writeSecret` also repeats a write that was lost while the cluster changed its active
   * node, and after a 429 all of them wait for the quota together, without using up their retries.
   */
  readonly cluster?: Cluster | undefined
  /** A Unix socket that every connection goes to, whatever the address. Default: none. */
  readonly socketPath?: string | undefined
  /** A server in this process. The client then opens no connection; `address` is only its name in messages. */
  readonly local?: LocalServer | undefined
  /** Gives a number in [0, 1) for the jitter of retries. Default Math.random. */
  readonly random?: (() => number) | undefined
  /** Default: a timer. */
  readonly sleep?: ((ms: number, signal?: AbortSignal) => Promise<void>) | undefined
  /** Unix ms. Default Date.now. */
  readonly now?: (() => number) | undefined
}

/** `VaultClientOptions` with plain strings to log in with: `{ address, roleId, secretId }` or `{ address, token }`. */
export type PlainVaultClientOptions = Omit<VaultClientOptions, 'address' | 'tokens'> &
  PlainCredentials & {
    /** The address as in `VaultClientOptions`. Undefined is an error, as with the credentials. */
    readonly address: string | undefined
  }

export interface VaultRequestOptions {
  /** The JSON body. A `Sensitive` one is also removed from the server's error texts. */
  readonly body?: Json | Sensitive<Json> | undefined
  /**
   * For a snapshot, which is no JSON: the bytes to send, or 'wanted' to get up to 1 GiB as `archive` of the answer. Such
   * a request may take ten minutes, has no namespace, and needs a connection.
   */
  readonly archive?: Uint8Array | 'wanted' | undefined
  readonly query?: Readonly<Record<string, string>> | undefined
  /** When it aborts, the call rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined
  /** Default `application/json`, for PATCH `application/merge-patch+json`. */
  readonly contentType?: string | undefined
  /** Asks for a wrapping token in place of the answer, which is valid for so many seconds. */
  readonly wrapSeconds?: number | undefined
  /**
   * Whether a write is sent again after a 5xx answer, which does not tell whether the write was done. Default true.
   * - false: never. The `effect` of the error tells whether the write may have been done.
   * - 'checked': only when the cluster had no active node. This is for a write that the server refuses the second time,
   *   such as check-and-set. Such a refusal has the effect 'unknown'.
   */
  readonly retry?: boolean | 'checked' | undefined
  /**
   * Keeps numbers of the answer that JavaScript would write differently (`1.0`, integers beyond 2^53): they become
   * objects with the original text, which the body of a later request writes unchanged. Default false.
   */
  readonly exactNumbers?: boolean | undefined
}
