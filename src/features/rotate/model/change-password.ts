/**
 * Changes a database password and tests it. Restores the old password if the test login fails.
 *
 * Invariant: the session that made the change stays open until a test login succeeds. A connection pooler that does not
 * pick up the new password can make all new logins fail. The open session is then the only way to undo the change.
 */
import { codeOf, type ServerDsn, type Session } from '../../../airflow/db/index.ts'
import { type DatabaseServer, failureIn, run } from './database-server.ts'
import type { Change, Credential } from '../../../core/rotation/record.ts'
import { ProviderError, UnchangedError } from './rotator.ts'
import { plenum } from '../../../base/findings/command-line.ts'

/**
 * Sets the new password and tests it.
 * @throws {UnchangedError} if the change failed and the old password still works; after any other `ProviderError`, the
 * state is unknown
 */
export async function changePassword(server: DatabaseServer, { old, next }: Change): Promise<void> {
  const { dialect, admin } = server
  const user = admin && next.login
  const replacing = ({ value }: Credential) => (admin === undefined ? value.reveal() : undefined)
  const salt = await attempt(server.logIn(old))
  // Remember whether the old password worked. A rotation with an admin connection can start from a password that the
  // database already rejects. A rollback must not make that password valid.
  const oldWorked = !(salt instanceof ProviderError)
  // If the old password failed, try the new one: an earlier attempt may have set it without receiving the response.
  // Trying the new password first would usually cause a failed login, which can lock the account.
  if (admin === undefined && !oldWorked && (await server.accepts(next))) return
  const isIdle = old.login !== next.login
  let since = '0'
  let isUntouched = true

  const work = async (session: Session): Promise<string | undefined> => {
    const worksNow = async (credential: Credential) => {
      since = (await dialect.pooling?.now(session)) ?? since
      return attempt(server.logInAnew(credential, since))
    }
    const statements = await dialect.change(session, user, { password: next.value.reveal(), replaces: replacing(old) })
    if ('refusal' in statements) return statements.refusal
    for (const sql of statements.sql) {
      const refusal = await session.query(sql).then(() => undefined, refusalIn)
      if (refusal !== undefined) return refusal
      isUntouched = false
    }
    const failure = await worksNow(next)
    // A `busy` error does not mean that the new password is wrong. The session that changed the password is still open,
    // and may be using the user's last allowed connection. The `test` stage checks the password again.
    if (failure === undefined || failureIn(failure) === 'busy' || !oldWorked) return undefined
    const back = { login: old.login, password: old.value.reveal(), replaces: replacing(next), salt }
    for (const way of isIdle ? [] : await dialect.undo(session, user, back)) {
      if ('refusal' in way) return way.refusal
      for (const sql of way.sql) await session.query(sql)
      if ((await worksNow(old)) === undefined) break
    }
    isUntouched = true
    return `the login with the new password failed (${failure.message})${dialect.pooling === undefined ? '' : `. ${POOLER}`}`
  }

  const outcome = await attempt(run(admin ?? server.as(old), work))
  if (outcome === undefined) return
  const error = typeof outcome === 'string' ? new ProviderError(outcome) : outcome
  const mayStillArrive = failureIn(error) === 'lost' || failureIn(error) === 'timeout'
  const mayBeAsBefore = oldWorked && !mayStillArrive && (isUntouched || isIdle)
  if (mayBeAsBefore && (await attempt(server.logInAnew(old, isIdle ? '0' : since))) === undefined)
    throw new UnchangedError(error.message, { cause: error })
  throw error
}

const POOLER =
  'If you use a connection pooler, it must look up passwords in the database. For PgBouncer, set auth_query and remove the user from auth_file'

function refusalIn(error: unknown): string | undefined {
  // Ignore MySQL's password history error, which means that an interrupted run has already set this password.
  if (codeOf(error) === 'ER_CREDENTIALS_CONTRADICT_TO_HISTORY') return undefined
  if (codeOf(error) !== 'ER_INCORRECT_CURRENT_PASSWORD') throw error
  return `Vault contains this account's secondary password (RETAIN CURRENT PASSWORD): store the primary password with ${plenum('set')}, and remove the secondary one with ALTER USER … DISCARD OLD PASSWORD`
}

/** Disables a user's password by replacing it with one that is not stored anywhere. */
export async function disablePassword(
  { dialect }: DatabaseServer,
  admin: ServerDsn,
  { login, value }: Credential,
): Promise<void> {
  const refusal = await run(admin, async (session) => {
    const statements = await dialect.change(session, login, { password: value.reveal(), replaces: undefined })
    if ('refusal' in statements) return statements.refusal
    for (const sql of statements.sql) await session.query(sql)
    return undefined
  })
  if (refusal !== undefined) throw new ProviderError(refusal)
}

async function attempt<T>(work: Promise<T>): Promise<T | ProviderError> {
  try {
    return await work
  } catch (error) {
    if (error instanceof ProviderError) return error
    throw error
  }
}
