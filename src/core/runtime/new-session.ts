/** Starts a saved session with a password, and revokes tokens. `plenum login` and `plenum cluster harden` share it. */
import { CommandError, wrongCall } from '../../base/findings/failure.ts'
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

export interface LoginTarget {
  readonly hub: OpenHub
  readonly endpoint: Endpoint
  readonly signal: AbortSignal
}

/** Saves nothing. */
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

/** Also saves it. @throws {CommandError | VaultError} */
export async function startPasswordSession(
  at: LoginTarget,
  user: UserPlace,
  password: Sensitive<string>,
): Promise<SavedSession> {
  const session = await passwordSession(at, user, password)
  saveSession(at.hub, at.endpoint, session)
  return session
}

/** `denied`: the name is locked, or there is no such auth method. */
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

/** False if Vault refuses the request, as it does for a token that has already expired. */
export async function revokeToken({ endpoint, signal }: LoginTarget, token: Sensitive<string>): Promise<boolean> {
  const result = await withClient(openClient(endpoint, staticToken(token)), (client) =>
    againAfterLostAnswer(() => unlessDenied(() => revokeSelf(client, signal))),
  )
  return result !== 'hidden'
}

/** Vault hashes passwords with bcrypt, which takes 72 bytes. @throws {CommandError} */
export function checkNewPassword(password: Sensitive<string>): void {
  const text = password.reveal()
  if (text.length >= 12 && Buffer.byteLength(text) <= 72 && !/[\r\n]/.test(text)) return
  throw wrongCall(
    'the password must be one line, from 12 characters to 72 bytes',
    'nothing was changed; `openssl rand -base64 24` makes one',
  )
}

function refusal({ mount, name }: UserPlace, why: 'wrong' | 'denied'): CommandError {
  const isAdministrator = mount === ADMINISTRATORS.mount
  const problem =
    why === 'wrong'
      ? `cannot log in as ${name}: wrong username or password`
      : `cannot log in as ${name}: the name is locked, or auth/${mount} is not set up`
  const advice = isAdministrator
    ? 'a new cluster gets its administrator from `plenum cluster harden --identity FILE`'
    : `for a new password, ask the operator to run \`plenum people link ${name}\`. A cluster's administrator uses \`plenum login --admin NAME\``
  return new CommandError(isAdministrator ? 'cluster-sign-in' : 'login-refused', problem, {
    hint: `five failed attempts lock a name for 15 minutes, even for the right password\n${advice}`,
  })
}
