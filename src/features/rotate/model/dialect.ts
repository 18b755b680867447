/**
 * What rotation needs from one kind of database.
 *
 * Invariant: no statement log gets a password. PostgreSQL and MariaDB log statements as they are, so they are sent the
 * hash. MySQL removes passwords itself, unless `log_raw` is on.
 */
import type { ScramSalt, Session } from '../../../airflow/db/index.ts'
import type { Expiry, PasswordPolicy } from './rotator.ts'

export interface Users {
  readonly current: string
  /** The user who gets the new password. */
  readonly next: string
  /** Whether the session is the admin's. Otherwise it is the current user's. */
  readonly isAdmin: boolean
}

export interface Inspection {
  /** Why the rotation would break tasks, or could not be done. */
  readonly refusal?: string | undefined
  readonly notes?: readonly string[]
  readonly policy?: PasswordPolicy | undefined
  /** Of the new password. */
  readonly expiry?: Expiry | undefined
}

export interface PasswordChange {
  readonly password: string
  /** Given when users change their own password. */
  readonly replaces: string | undefined
}

/** The statements that make one change, or why they must not be sent. */
export type Statements = { readonly sql: readonly string[] } | { readonly refusal: string }

export interface Dialect {
  /** Changes nothing. */
  inspect(session: Session, users: Users): Promise<Inspection>
  /** Of the session's own password. `changedAt` is used where the user may not read when it was set. */
  expiry(session: Session, changedAt: number): Promise<Expiry | undefined>
  /** The setting by which failed logins lock an account of the user, if one does. Default: the session's user. */
  lockout?(session: Session, user: string | undefined): Promise<string | undefined>
  /** How to make two users equal. */
  readonly advice: string
  /** What the current user may do and the next one may not. The session is in the connection's database. */
  missingPrivileges(session: Session, users: Users): Promise<string[]>
  /** Also ends an account's other passwords. Each statement takes effect at once. Without a user it is the one of the session. */
  change(session: Session, user: string | undefined, change: PasswordChange): Promise<Statements>
  /** The ways to put a password back, to try in order. The first and the last are the most likely. `salt` is that of a login from before the change. */
  undo(
    session: Session,
    user: string | undefined,
    change: PasswordChange & { readonly login: string; readonly salt: ScramSalt | undefined },
  ): Promise<Statements[]>
  sessions(session: Session, user: string): Promise<number>
  /** Only where a pooler can hand out a server connection that was opened with an earlier password. */
  readonly pooling?: {
    now(session: Session): Promise<string>
    /** Closes the session's server connection, and so rejects, if it is older than `since`. */
    requireNewerThan(session: Session, since: string): Promise<void>
  }
}

export const quoted = (text: string, mark: string): string => `${mark}${text.replaceAll(mark, mark + mark)}${mark}`
