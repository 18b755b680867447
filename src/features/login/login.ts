/**
 * Implements login and logout.
 *
 * Invariant: a password, token or invite is sent only to the environment's Vault address. For an environment that uses
 * the embedded server, VAULT_ADDR is also allowed. A failed login leaves the previous session unchanged.
 */
import { CommandError, usageError } from '../../base/findings/failure.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { isoMinute } from '../../base/text/time.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import { sharePendingRestore } from '../../core/health/restored.ts'
import { type Endpoint, endpointOf, isDeclared, isLoopback, openClient } from '../../core/runtime/endpoint.ts'
import { type Identity, identityOf } from '../../core/runtime/identity.ts'
import { type OperationOptions, warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { refuseOtherEnvironment } from '../../core/runtime/own-server.ts'
import {
  forgetSession,
  type LoginMethod,
  readSession,
  type SavedSession,
  saveSession,
  type SessionLocation,
} from '../../core/runtime/saved-session.ts'
import { type LoginTarget, revokeToken, sessionOf } from '../../core/runtime/new-session.ts'
import { lookupSelf, noToken, sealStatus, staticToken, type TokenInfo, VaultError } from '../../vault/index.ts'
import { withClient } from '../../vault/with-client.ts'
import { servingEndpoint } from '../../core/runtime/local-vault.ts'
import { LOCAL_VAULT } from '../../hub/local-vault.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface LoginOptions extends OperationOptions {
  /** Obtains a token. `previous` is the method of the user's last login to this Vault. */
  readonly authenticate: (at: LoginTarget, previous: LoginMethod | undefined) => Promise<SavedSession>
  /**
   * Whether the caller prints the token. Another tool may be using a printed token, so the next login must not revoke
   * it.
   */
  readonly isPrinted?: boolean | undefined
}

export interface LoggedIn {
  readonly address: string
  readonly session: SavedSession
  readonly identity: Identity
}

/** @throws {CommandError | VaultError} */
export async function logIn(hub: OpenHub, options: LoginOptions): Promise<LoggedIn> {
  const { observer, signal, isPrinted } = options
  const at = { hub, endpoint: await loginEndpoint(hub, options), signal }
  const { address } = at.endpoint
  if (address.startsWith('http:') && !isLoopback(address))
    warn(observer, `${address} does not use TLS, so your password or token is sent in plaintext`)
  await requireReachable(at)
  const stored = readOrDamaged(hub, at.endpoint)
  const previous = stored === 'damaged' ? undefined : stored
  const session = await options.authenticate(at, previous?.method)
  const identity = identityOf(hub.hub, await requireValid(at, session.token), 'session')
  saveSession(hub, at.endpoint, { ...session, isPrinted })
  if (previous !== undefined && isOnlyOurs(previous) && previous.token.reveal() !== session.token.reveal()) {
    const failure = await tryRevoke(at, previous)
    if (failure !== undefined) warn(observer, `your previous session was not revoked: ${failure}`)
  }
  await sharePendingRestore(hub, options)
  return { address, session, identity }
}

/** @throws {CommandError | VaultError} */
export async function tokenSession(at: LoginTarget, token: Sensitive<string>): Promise<SavedSession> {
  const { ttlSeconds, renewable } = await requireValid(at, token)
  return sessionOf({ kind: 'token' }, { token, leaseSeconds: ttlSeconds, renewable })
}

export type LoggedOut =
  /**
   * `forgotten` means that the token was removed from this machine but not revoked. Plenum leaves the token valid
   * because the user provided it.
   */
  | { readonly outcome: 'no-session' | 'revoked' | 'forgotten' }
  | { readonly outcome: 'not-revoked'; readonly reason: string }

/**
 * Revokes the saved session. The session is removed from this machine even if it cannot be revoked.
 * @throws {CommandError}
 */
export async function logOut(hub: OpenHub, { signal }: OperationOptions): Promise<LoggedOut> {
  const endpoint = await endpointOf(hub).catch((error: unknown) => {
    if (isNotRunning(error)) return undefined
    throw error
  })
  const kind = hub.target.kind === 'service' ? 'service' : 'embedded'
  const place = endpoint ?? { kind }
  const session = readOrDamaged(hub, place)
  const end = async (): Promise<LoggedOut> => {
    if (session === undefined) return { outcome: 'no-session' }
    if (session === 'damaged') return { outcome: 'not-revoked', reason: 'the saved session could not be read' }
    if (session.method?.kind === 'token') return { outcome: 'forgotten' }
    const failure =
      endpoint === undefined
        ? `${LOCAL_VAULT[kind]} is not running`
        : await tryRevoke({ hub, endpoint, signal }, session)
    if (failure === undefined) return { outcome: 'revoked' }
    return { outcome: 'not-revoked', reason: `${failure}. The token expires at ${isoMinute(session.expiresAt)}` }
  }
  const result = await end()
  forgetSession(hub, place)
  return result
}

async function loginEndpoint(hub: OpenHub, options: OperationOptions): Promise<Endpoint> {
  const { environment, target } = hub
  const endpoint = await servingEndpoint(hub, options).catch((cause: unknown) => {
    if (target.kind !== 'embedded' || !isNotRunning(cause)) throw cause
    throw new CommandError(
      'embedded-not-running',
      `environment ${environment} uses an embedded server, but no server is running for this folder`,
      {
        hint: `to log in to another user's server, set VAULT_ADDR to the address that they gave you\nto use your own server, run ${plenum('up')}; it needs no login`,
        cause,
      },
    )
  })
  // Never send the password to a stale VAULT_ADDR left over in the shell.
  if (target.kind === 'remote' && !isDeclared(hub, endpoint))
    throw usageError(
      `VAULT_ADDR does not match an address of environment ${environment}`,
      'unset VAULT_ADDR, or add that address to plenum.yaml; nothing was sent to it',
    )
  await refuseOtherEnvironment(hub, endpoint)
  return endpoint
}

function isNotRunning(error: unknown): boolean {
  return (
    error instanceof CommandError &&
    ['embedded-not-running', 'service-not-running', 'service-unavailable'].includes(error.code)
  )
}

function readOrDamaged(hub: OpenHub, place: SessionLocation): SavedSession | 'damaged' | undefined {
  try {
    return readSession(hub, place)
  } catch (error) {
    if (error instanceof CommandError) return 'damaged'
    throw error
  }
}

/** Whether the session's token is used only by Plenum: Plenum created it and never printed it. */
function isOnlyOurs({ method, isPrinted }: SavedSession): boolean {
  return method !== undefined && method.kind !== 'token' && isPrinted !== true
}

/** Revokes the session's token. Returns undefined on success, or the reason why the token could not be revoked. */
async function tryRevoke(at: LoginTarget, { token }: SavedSession): Promise<string | undefined> {
  try {
    const isOver = (await revokeToken(at, token)) || (await lookupTokenInfo(at, token)) === 'hidden'
    return isOver ? undefined : "the token's policies do not allow it to revoke itself"
  } catch (error) {
    if (!(error instanceof VaultError)) throw error
    return error.message
  }
}

/** Checks that Vault is reachable before the user is prompted for a password. */
async function requireReachable({ endpoint, signal }: LoginTarget): Promise<void> {
  await withClient(openClient(endpoint, noToken), (client) => sealStatus(client, signal)).catch((error: unknown) => {
    // Even an HTTP error counts as reachable, because the seal status endpoint may be unavailable behind a proxy or in
    // a namespace.
    if (!(error instanceof VaultError) || ['vault-unreachable', 'vault-timeout', 'vault-tls'].includes(error.code))
      throw error
  })
}

async function requireValid(at: LoginTarget, token: Sensitive<string>): Promise<TokenInfo> {
  const info = await lookupTokenInfo(at, token)
  if (info !== 'hidden') return info
  throw new CommandError('login-refused', `Vault at ${at.endpoint.address} does not accept this token`, {
    hint: 'the token may be mistyped, expired or revoked, or it may lack the `default` policy',
  })
}

function lookupTokenInfo({ endpoint, signal }: LoginTarget, token: Sensitive<string>): Promise<TokenInfo | 'hidden'> {
  return withClient(openClient(endpoint, staticToken(token)), (client) =>
    unlessDenied(() => lookupSelf(client, signal)),
  )
}
