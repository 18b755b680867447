/**
 * Logs in to the database of a rotated connection, as the connection's user or as the admin. Every failure is a
 * `ProviderError`.
 */
import {
  AirflowDatabaseError,
  type Failure,
  onServer,
  type ScramSalt,
  type ServerLogin,
  type Session,
} from '../../../airflow/db/index.ts'
import type { Dialect } from './dialect.ts'
import { BlockedError, ProviderError, RejectedError } from './rotator.ts'
import type { Credential } from '../../../core/rotation/record.ts'
import { plenum } from '../../../base/findings/command-line.ts'

/**
 * The maximum number of attempts to get a fresh server connection. A pooler such as PgBouncer hands out its idle
 * connections first, so the limit is higher than the number of idle connections in a typical pool.
 */
const MAX_POOLED = 200

const INNER_HOST =
  'A Compose service can be rotated only on the machine where it and Airflow are running, and a Kubernetes service only from inside the cluster'

export class DatabaseServer {
  readonly dialect: Dialect
  readonly admin: ServerLogin | undefined
  readonly #own: ServerLogin

  constructor(dialect: Dialect, own: ServerLogin, admin: ServerLogin | undefined) {
    this.dialect = dialect
    this.#own = own
    this.admin = admin
  }

  as({ login, value }: Credential): ServerLogin {
    return { ...this.#own, user: login, password: value.reveal() }
  }

  /** Logs in with the credential. Returns the stored password's salt if the login used SCRAM. */
  logIn(credential: Credential): Promise<ScramSalt | undefined> {
    return run(this.as(credential), async ({ scramSalt }) => scramSalt)
  }

  /** Like `logIn`, but does not let a pooler reuse a server connection that was opened before `since`. */
  async logInAnew(credential: Credential, since: string): Promise<void> {
    for (let left = MAX_POOLED; ; left -= 1) {
      try {
        return await run(this.as(credential), async (session) => this.dialect.pooling?.requireNewerThan(session, since))
      } catch (error) {
        if (left === 0 || this.dialect.pooling === undefined || failureIn(error) !== 'lost') throw error
      }
    }
  }

  async accepts(credential: Credential): Promise<boolean> {
    try {
      await this.logIn(credential)
      return true
    } catch (error) {
      if (error instanceof BlockedError) throw error
      if (error instanceof RejectedError || failureIn(error) === 'origin') return false
      throw error
    }
  }

  /**
   * Returns the database setting, if any, that locks out `user` after failed logins. If there is no admin connection,
   * logs in with `working`, which must be a valid credential of `user`.
   */
  async lockout(user: string, working: Credential): Promise<string | undefined> {
    const { admin, dialect } = this
    if (dialect.lockout === undefined) return undefined
    return run(admin ?? this.as(working), async (session) => dialect.lockout?.(session, admin && user))
  }

  sessions(old: Credential): Promise<number> {
    return run(this.admin ?? this.as(old), (session) => this.dialect.sessions(session, old.login))
  }

  /**
   * Runs `work` in a session that can see the user's privileges. MySQL stores privileges globally, so the admin's
   * session works. PostgreSQL stores them per database, and the admin may be unable to connect to the user's database.
   * On PostgreSQL, this therefore logs in as the user if possible.
   */
  async inOwnDatabase<T>(old: Credential, work: (session: Session) => Promise<T>): Promise<T> {
    const { admin } = this
    if (admin?.kind === 'mysql') return run(admin, work)
    const isUser = admin === undefined || (await this.accepts(old))
    return run(isUser ? this.as(old) : { ...admin, database: this.#own.database }, work)
  }
}

export function failureIn(error: unknown): Failure | undefined {
  return error instanceof ProviderError && error.cause instanceof AirflowDatabaseError ? error.cause.failure : undefined
}

export async function run<T>(
  dsn: ServerLogin & { readonly isAdmin?: boolean },
  work: (session: Session) => Promise<T>,
): Promise<T> {
  try {
    return await onServer(dsn, work)
  } catch (cause) {
    if (!(cause instanceof AirflowDatabaseError)) throw cause
    const message = dsn.isAdmin === true ? `the rule's \`admin\` cannot log in: ${cause.message}` : cause.message
    if (cause.failure === 'login') throw new RejectedError(message, { cause })
    if (cause.failure === 'locked') throw new BlockedError(message, cause.hint ?? '', { cause })
    if (cause.failure === 'expired')
      throw new BlockedError(message, `set a new password in the database, store it with ${plenum('set')}`, { cause })
    if (cause.failure === 'host' && !dsn.endpoints[0].path.includes('.'))
      throw new ProviderError(`${cause.message}. ${INNER_HOST}`, { cause })
    const isDenied = cause.failure === 'permission'
    throw new ProviderError(
      isDenied ? 'the database user or the admin user is missing a required privilege' : cause.message,
      {
        cause,
      },
    )
  }
}
