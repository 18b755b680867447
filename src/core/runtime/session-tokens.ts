/**
 * Provides the token of a saved session and renews the token while it is in use. Invariant: only Vault decides whether
 * a session has expired. After the session expires, every request fails with 'login-expired', so callers cannot mistake
 * the expiry for a permission error.
 */
import { CommandError } from '../../base/findings/failure.ts'
import { lookupSelf, staticToken, type TokenProvider, type VaultClient, VaultError } from '../../vault/index.ts'
import { renewSelf } from '../../vault/token.ts'
import { withClient } from '../../vault/with-client.ts'
import { type Endpoint, openClient } from './endpoint.ts'
import type { OpenHub } from './open-hub.ts'
import { NEVER, readSession, type SavedSession, saveSession } from './saved-session.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** How often the token is renewed. The interval is short, so that most of the TTL remains when a command ends. */
const RENEW_AFTER_MS = 300_000

/**
 * How long a token is assumed to be valid after Vault accepts it. A 403 during this time is reported as a permission
 * error rather than an expired session.
 */
const CONFIRMED_MS = 10_000

export function sessionTimes(ttlSeconds: number, renewable: boolean): Pick<SavedSession, 'expiresAt' | 'renewAt'> {
  if (ttlSeconds === 0) return { expiresAt: NEVER, renewAt: undefined }
  const [now, life] = [Date.now(), ttlSeconds * 1000]
  return { expiresAt: now + life, renewAt: renewable ? now + Math.min(RENEW_AFTER_MS, life / 2) : undefined }
}

export function isLoginExpired(error: unknown): boolean {
  return error instanceof CommandError && error.code === 'login-expired'
}

export function sessionTokens(hub: OpenHub, endpoint: Endpoint, saved: SavedSession): TokenProvider {
  let session = saved
  let isSuspect = false
  let confirmedAt = Number.NEGATIVE_INFINITY
  let checking: Promise<void> | undefined

  const ask = <T>(work: (client: VaultClient) => Promise<T>): Promise<T> =>
    withClient(openClient(endpoint, staticToken(session.token)), work)
  const isStored = (): boolean => readSession(hub, endpoint)?.token.reveal() === session.token.reveal()
  const isDue = (): boolean => Date.now() >= (session.renewAt ?? NEVER)

  async function renew(): Promise<void> {
    try {
      const { leaseSeconds, renewable } = await ask(renewSelf)
      session = { ...session, ...sessionTimes(Math.max(leaseSeconds, 1), renewable) }
      confirmedAt = Date.now()
      // Do not overwrite a logout or a new login that happened in the meantime.
      if (isStored()) saveSession(hub, endpoint, session)
    } catch (error) {
      // Ignore a failed renewal or a read-only home folder, because the token may still work. If the token no longer
      // works, the caller's request fails with the reason.
      if (!(error instanceof VaultError || (error instanceof Error && 'syscall' in error))) throw error
      isSuspect ||= error instanceof VaultError && error.code === 'vault-denied'
      session = { ...session, renewAt: Date.now() + CONFIRMED_MS }
    }
  }

  async function confirm(): Promise<void> {
    // Reread the session, so that a long-running command picks up a new login.
    if (!isStored()) session = readSession(hub, endpoint) ?? session
    await ask(lookupSelf).catch((cause: unknown) => {
      throw cause instanceof VaultError && cause.code === 'vault-denied' ? expired(hub, session, cause) : cause
    })
    isSuspect = false
    confirmedAt = Date.now()
  }

  async function check(): Promise<void> {
    if (isDue()) await renew()
    if (isSuspect) await confirm()
  }

  return {
    deniedHint: `you do not have permission for this request: run ${plenum('whoami')} to list your roles. Commands that manage the hub need the \`operator\` role`,
    async token() {
      if (isSuspect || isDue()) await (checking ??= check().finally(() => (checking = undefined)))
      return session.token
    },
    invalidate(used) {
      if (used !== session.token) return true
      isSuspect ||= Date.now() - confirmedAt > CONFIRMED_MS
      return isSuspect
    },
  }
}

function expired(hub: OpenHub, { expiresAt }: SavedSession, cause: VaultError): CommandError {
  const what = expiresAt <= Date.now() ? 'has expired' : 'was revoked'
  const { target } = hub
  const hasOther = target.kind !== 'remote' || target.auth.kind !== 'ambient'
  return new CommandError('login-expired', `your login to ${hub.environment} ${what}`, {
    hint: `run ${plenum('login')}${hasOther ? `, or ${plenum('logout')} to use this machine's own credentials` : ''}`,
    cause,
  })
}
