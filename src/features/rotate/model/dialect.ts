/**
 * The database-specific operations that rotation needs.
 *
 * Invariant: passwords never reach a statement log. PostgreSQL and MariaDB log statements verbatim, so Plenum sends
 * these servers a hash instead of the password. MySQL redacts passwords itself, unless `log_raw` is on.
 */
import type { ScramSalt, Session } from '../../../airflow/db/index.ts'
import type { Expiry, PasswordPolicy } from './rotator.ts'

export interface Users {
  readonly current: string
  /** The user who gets the new password. */
  readonly next: string
  /** Whether the session is logged in as the admin. If false, it is logged in as the current user. */
  readonly isAdmin: boolean
}

export interface Inspection {
  /** Why the rotation is impossible or would break tasks. */
  readonly refusal?: string | undefined
  readonly notes?: readonly string[]
  readonly policy?: PasswordPolicy | undefined
  /** When the new password would expire. */
  readonly expiry?: Expiry | undefined
}

export interface PasswordChange {
  readonly password: string
  /** The current password. Set when a user changes their own password. */
  readonly replaces: string | undefined
}

/** The SQL statements for one change, or the reason why they must not be sent. */
export type Statements = { readonly sql: readonly string[] } | { readonly refusal: string }

export interface Dialect {
  /** Checks whether the rotation can proceed, without changing anything. */
  inspect(session: Session, users: Users): Promise<Inspection>
  /**
   * Returns when the session user's password expires. If the user is not allowed to read the time at which the password
   * was set, `changedAt` is used as that time.
   */
  expiry(session: Session, changedAt: number): Promise<Expiry | undefined>
  /**
   * Returns the setting that locks one of the user's accounts after failed logins, if any. `user` defaults to the
   * session's user.
   */
  lockout?(session: Session, user: string | undefined): Promise<string | undefined>
  /** The hint that explains how to give two users the same privileges. */
  readonly advice: string
  /**
   * Returns the privileges that the current user has and the next user lacks. The session must be connected to the
   * database that the Airflow connection uses.
   */
  missingPrivileges(session: Session, users: Users): Promise<string[]>
  /**
   * Returns the statements that set a password and remove the account's other passwords. Each statement takes effect
   * immediately. `user` defaults to the session's user.
   */
  change(session: Session, user: string | undefined, change: PasswordChange): Promise<Statements>
  /**
   * Returns alternative statements that restore a password, for the caller to try in order. The one most likely to work
   * comes first, and is repeated last so that it stays in effect if none works. `salt` comes from a login made before
   * the password was changed.
   */
  undo(
    session: Session,
    user: string | undefined,
    change: PasswordChange & { readonly login: string; readonly salt: ScramSalt | undefined },
  ): Promise<Statements[]>
  sessions(session: Session, user: string): Promise<number>
  /**
   * Defined only for databases where a pooler can reuse a server connection that was opened with an earlier password.
   */
  readonly pooling?: {
    now(session: Session): Promise<string>
    /** If the session's server connection was opened before `since`, closes that connection and rejects. */
    requireNewerThan(session: Session, since: string): Promise<void>
  }
}

export const quoted = (text: string, mark: string): string => `${mark}${text.replaceAll(mark, mark + mark)}${mark}`
