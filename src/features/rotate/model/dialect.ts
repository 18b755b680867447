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
  /**
   * Whether the session is logged in as the database admin. If false, it is logged in as the user named by `current`.
   */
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
   * Returns when the logged-in user's password expires. If the user cannot read the time of the last password change,
   * `changedAt` is used instead.
   */
  expiry(session: Session, changedAt: number): Promise<Expiry | undefined>
  /**
   * Returns the setting, if any, that locks out `user` after failed logins. Checks all of the user's accounts. `user`
   * defaults to the logged-in user.
   */
  lockout?(session: Session, user: string | undefined): Promise<string | undefined>
  /** The hint that explains how to give two users the same privileges. */
  readonly advice: string
  /**
   * Returns the privileges that would be lost by switching from the current user to the next. The session must be
   * connected to the database that the Airflow connection uses.
   */
  missingPrivileges(session: Session, users: Users): Promise<string[]>
  /**
   * Returns the statements that set a password and remove the account's other passwords. Each statement takes effect
   * immediately. `user` defaults to the session's user.
   */
  change(session: Session, user: string | undefined, change: PasswordChange): Promise<Statements>
  /**
   * Returns several ways to restore the old password. The caller runs them in order until a test login succeeds. The
   * most promising way comes both first and last, so the account ends up in that state if no login succeeds. `salt` is
   * the old password's SCRAM salt, from a login before the change.
   */
  undo(
    session: Session,
    user: string | undefined,
    change: PasswordChange & { readonly login: string; readonly salt: ScramSalt | undefined },
  ): Promise<Statements[]>
  sessions(session: Session, user: string): Promise<number>
  /** Returns what an administrator runs to end a user's sessions. */
  endSessions(user: string): string
  /**
   * Defined only for databases that may be behind a connection pooler. A pooler can reuse a server connection from
   * before a password change, so a successful login does not prove that the new password works.
   */
  readonly pooling?: {
    now(session: Session): Promise<string>
    /** Closes the session's server connection and throws if that connection was opened before `since`. */
    requireNewerThan(session: Session, since: string): Promise<void>
  }
}

export const quoted = (text: string, mark: string): string => `${mark}${text.replaceAll(mark, mark + mark)}${mark}`
