/**
 * What the operator must know about a running server. Events are structured data. The program that embeds the server decides whether to log
 * or display them.
 *
 * Invariant (security statement S10): the only client input in events is names that an administrator chose: mount
 * paths, audit device paths and role names. Logs therefore cannot reveal a value, a token or a path under a mount.
 *
 * The `error` field is an exception. Its message may contain anything, and must be filtered through
 * `terminal/error-reason.ts`.
 */
import type { AuditEvent } from '../audit/index.ts'
import type { LoginFailureReason } from '../logical/index.ts'

export type ServerEvent =
  | AuditEvent
  /** A stored audit device cannot be served, so its entries go to standard output. */
  | { readonly kind: 'audit-redirected'; readonly path: string }
  | ({ readonly kind: 'login-refused'; readonly mount: string } & LoginFailureReason)
  /** A user or role was locked out after repeated failed logins. `role` is empty if the auth method has no roles. */
  | { readonly kind: 'login-locked'; readonly mount: string; readonly role: string; readonly seconds: number }
  /** A server bug or a full disk. The client gets a generic 500. `requestId` is empty outside a request. */
  | { readonly kind: 'internal-error'; readonly error: unknown; readonly requestId: string }

export type Report = (event: ServerEvent) => void
