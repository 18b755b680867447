/**
 * Server events for the operator. Events are structured data. The program that embeds the server decides whether to log
 * or display them.
 *
 * Invariant (security statement S10): the only client input in events is names that an administrator chose: mount
 * paths, audit device paths and role names. Logs therefore cannot reveal a value, a token or a path under a mount.
 *
 * The `error` field is an exception. Its message may contain anything, and must be filtered through
 * `terminal/error-reason.ts`.
 */
import type { AuditEvent, Notice } from '../audit/index.ts'
import type { LoginFailureReason } from '../logical/index.ts'
import type { Exchange } from './exchange.ts'

/** The reason that a request was rejected before it reached the API. */
export type Flaw =
  /** The request is not valid HTTP. */
  | 'framing'
  /** The TLS handshake failed. */
  | 'tls'
  /** The request did not arrive before the timeout. */
  | 'late'
  /** An HTTP/2 connection repeatedly reset streams or exceeded the limits on streams. */
  | 'resets'
  /** The X-Forwarded-For header was rejected, or was required but missing. */
  | 'source'
  | 'method'
  | 'path'
  | 'token'
  | 'query'
  | 'body'

export interface MalformedRequest {
  readonly flaw: Flaw
  /** The HTTP status, or 0 if no response was sent. */
  readonly status: number
  /**
   * The OpenSSL or HTTP parser error code, such as `ERR_SSL_WRONG_VERSION_NUMBER` or `HPE_INVALID_METHOD`. Empty for
   * other causes.
   */
  readonly code: string
  /** The socket's remote address. Empty for a Unix socket or a closed connection. */
  readonly address: string
  /** The number of other malformed requests since the previous event. Their events were suppressed. */
  readonly untold: number
}

export type ServerEvent =
  | AuditEvent
  | { readonly kind: 'listening'; readonly address: string; readonly tls: boolean }
  | { readonly kind: 'initialized'; readonly shares: number; readonly threshold: number }
  | { readonly kind: 'unseal-progress'; readonly progress: number; readonly threshold: number }
  | { readonly kind: 'unsealed' }
  | { readonly kind: 'sealed' }
  /** `path` ends in a slash and, for auth mounts, starts with `auth/`. */
  | { readonly kind: 'mount-made'; readonly path: string; readonly type: string }
  | { readonly kind: 'mount-removed'; readonly path: string; readonly type: string }
  | { readonly kind: 'mount-moved'; readonly from: string; readonly to: string }
  | { readonly kind: 'audit-enabled'; readonly path: string; readonly type: string }
  | { readonly kind: 'audit-disabled'; readonly path: string; readonly type: string }
  /** Emitted for each audit device that is opened during unseal. */
  | { readonly kind: 'audit-opened'; readonly path: string; readonly type: string }
  /** An audit condition that needs the operator's attention, although entries are still being written. */
  | ({ readonly kind: 'audit-notice' } & Notice)
  | ({ readonly kind: 'login-refused'; readonly mount: string } & LoginFailureReason)
  /** A user or role was locked out after repeated failed logins. `role` is empty if the auth method has no roles. */
  | { readonly kind: 'login-locked'; readonly mount: string; readonly role: string; readonly seconds: number }
  | { readonly kind: 'tokens-expired'; readonly count: number }
  /** `mount` is the mount path, or empty if the request matched no mount. */
  | {
      readonly kind: 'slow-request'
      readonly requestId: string
      readonly operation: Exchange['operation']
      readonly mount: string
      readonly milliseconds: number
    }
  /** Malformed requests are not written to the audit log. */
  | ({ readonly kind: 'request-malformed' } & MalformedRequest)
  /** A server bug or a full disk. The client gets a generic 500. `requestId` is empty outside a request. */
  | { readonly kind: 'internal-error'; readonly error: unknown; readonly requestId: string }

export type Report = (event: ServerEvent) => void
