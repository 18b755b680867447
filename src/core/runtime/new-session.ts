/**
 * Logs in with a password to start a saved session, and revokes tokens. Shared by `plenum login` and `plenum cluster
 * harden`.
 */
import { CommandError, usageError } from '../../base/findings/failure.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { ADMINISTRATORS } from '../../hub/index.ts'
import {
  againAfterLostAnswer,
  type LoginResult,
  loginUser,
  noToken,
  revokeSelf,
  staticToken,
  type UserPlace,
  VaultError,
} from '../../vault/index.ts'
import { withClient } from '../../vault/with-client.ts'
import { unlessDenied } from '../apply/index.ts'
import { type Endpoint, openClient } from './endpoint.ts'
import type { OpenHub } from './open-hub.ts'
import { type LoginMethod, type SavedSession, saveSession } from './saved-session.ts'
import { sessionTimes } from './session-tokens.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface LoginTarget {
  readonly hub: OpenHub
  readonly endpoint: Endpoint
  readonly signal: AbortSignal
}

/** Builds a session from a login result without saving it. */
export function sessionOf(
  method: LoginMethod,
  { token, leaseSeconds, renewable }: Pick<LoginResult, 'token' | 'leaseSeconds' | 'renewable'>,
): SavedSession {
  return { token, method, ...sessionTimes(leaseSeconds, renewable) }
}

/** @throws {CommandError | VaultError} */
export async function passwordSession(
  at: LoginTarget,
  user: UserPlace,
  password: Sensitive<string>,
): Promise<SavedSession> {
  const login = await tryPassword(at, user, password)
  if (typeof login === 'string') throw refusal(user, login)
  return sessionOf({ kind: 'password', ...user }, login)
}

/** Logs in with a password and saves the session. @throws {CommandError | VaultError} */
export async function startPasswordSession(
  at: LoginTarget,
  user: UserPlace,
  password: Sensitive<string>,
): Promise<SavedSession> {
  const session = await passwordSession(at, user, password)
  saveSession(at.hub, at.endpoint, session)
  return session
}

/**
 * Tries a password login. Returns `wrong` for invalid credentials, and `denied` if the user is locked out or the auth
 * method does not exist.
 */
export async function tryPassword(
  { endpoint }: LoginTarget,
  user: UserPlace,
  password: Sensitive<string>,
): Promise<LoginResult | 'wrong' | 'denied'> {
  try {
    return await withClient(openClient(endpoint, noToken), (client) =>
      againAfterLostAnswer(() => loginUser(client, user, password)),
    )
  } catch (error) {
    if (error instanceof VaultError && error.status === 400) return 'wrong'
    if (error instanceof VaultError && error.status === 403) return 'denied'
    throw error
  }
}

/** Revokes a token. Returns false if Vault denies the request, as it does for an expired token. */
export async function revokeToken({ endpoint, signal }: LoginTarget, token: Sensitive<string>): Promise<boolean> {
  const result = await withClient(openClient(endpoint, staticToken(token)), (client) =>
    againAfterLostAnswer(() => unlessDenied(() => revokeSelf(client, signal))),
  )
  return result !== 'hidden'
}

/**
 * Validates a new password. The maximum is 72 bytes because Vault hashes passwords with bcrypt.
 * @throws {CommandError}
 */
export function checkNewPassword(password: Sensitive<string>): void {
  const text = password.reveal()
  if (text.length >= 12 && Buffer.byteLength(text) <= 72 && !/[\r\n]/.test(text)) return
  throw usageError(
    'the password must be a single line of at least 12 characters and at most 72 bytes',
    'nothing was changed; to generate a password, run `openssl rand -base64 24`',
  )
}

function refusal({ mount, name }: UserPlace, why: 'wrong' | 'denied'): CommandError {
  const isAdministrator = mount === ADMINISTRATORS.mount
  const problem =
    why === 'wrong'
      ? `cannot log in as ${name}: wrong username or password`
      : `cannot log in as ${name}: the user is locked out, or auth/${mount} is not set up`
  const advice = isAdministrator
    ? `to log in under another name, pass --admin NAME; to create the administrator of a new cluster, run ${plenum('cluster harden --identity FILE')}`
    : `to reset your password, ask the hub's operator to run ${plenum(`people link ${name}`)}. To log in as a cluster administrator, run ${plenum('login --admin NAME')}`
  return new CommandError(isAdministrator ? 'cluster-sign-in' : 'login-refused', problem, {
    hint: `after five failed attempts, a user is locked out for 15 minutes, even with the correct password\n${advice}`,
  })
}
