/**
 * Changes a database password, and puts the old one back if tasks could not log in with the new one.
 *
 * Invariant: the session that made the change stays open until a login has shown that it works. Behind a pooler that
 * cannot learn the new password, no other session could undo it.
 */
import { codeOf, type ServerDsn, type Session } from '../../../airflow/db/index.ts'
import { type DatabaseServer, failureIn, run } from './database-server.ts'
import { type Change, type Credential, ProviderError, UnchangedError } from './rotator.ts'

/** @throws {UnchangedError} if tasks work as before; any other `ProviderError` leaves that open */
export async function changePassword(server: DatabaseServer, { old, next }: Change): Promise<void> {
  const { dialect, admin } = server
  const user = admin && next.login
  const replacing = ({ value }: Credential) => (admin === undefined ? value.reveal() : undefined)
  const salt = await attempt(server.logIn(old))
  // An admin also repairs a stale login, whose password must not come back.
  const oldWorked = !(salt instanceof ProviderError)
  // After a lost response the old password no longer works. It is tried first, because a failed login can lock an account.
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
    // This very session may be the last one that the user is allowed. The stage `test` finds out.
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
  'A pooler has to look passwords up in the database, as PgBouncer does with auth_query for users that are not in its auth_file'

function refusalIn(error: unknown): string | undefined {
  // MySQL's password history refuses what an interrupted run has set already.
  if (codeOf(error) === 'ER_CREDENTIALS_CONTRADICT_TO_HISTORY') return undefined
  if (codeOf(error) !== 'ER_INCORRECT_CURRENT_PASSWORD') throw error
  return 'Vault has the secondary password of this account (RETAIN CURRENT PASSWORD): store the primary one with `plenum set`, and end the other with ALTER USER … DISCARD OLD PASSWORD'
}

/** Gives the user a password that nobody keeps. */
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
