/**
 * Manages the user's token for each environment. Tokens are stored in the tab's `sessionStorage` and shared between
 * open tabs. Every change fires the `session` event.
 */
import { pause } from './pause.ts'
import { RequestFailure, expecting, isRequestFailure, send } from './request.ts'
import { ENVIRONMENTS, site, vaultIdOf } from './site.ts'
import { type Login, type Session, readSessions, storeSessions } from './stored-sessions.ts'

interface TokenFacts {
  readonly display_name: string
  readonly meta: { username?: string; role_name?: string } | null
  readonly ttl: number
  readonly expire_time: string | null
  readonly renewable?: boolean
}

type SessionMessage = 'who-is-there' | readonly [env: string, session: Session | undefined]

/**
 * Startup timeouts. `tabs` limits the wait for other tabs to share their sessions. `vault` limits the wait for Vault to
 * confirm the stored tokens.
 */
const WAIT_MS = { tabs: 80, vault: 1500 }

export const sessions = new Map<string, Session>()
let preferred = site.environment

// Name the channel after the Vault ids. If another hub is later served on this port, its tabs use a different channel
// and do not receive these tokens.
const tabs = new BroadcastChannel(ENVIRONMENTS.map(vaultIdOf).join())
const broadcastToTabs: (news: SessionMessage) => void = tabs.postMessage.bind(tabs)

function setSession(env: string, session: Session | undefined): void {
  if (session === undefined) sessions.delete(env)
  else sessions.set(env, session)
  storeSessions(sessions, preferred)
  dispatchEvent(new Event('session'))
}

function share(env: string, session: Session | undefined): void {
  setSession(env, session)
  broadcastToTabs([env, session])
}

/** Restores the sessions of this tab and asks the other tabs for theirs. */
export async function resumeSessions(): Promise<void> {
  const stored = readSessions()
  preferred = stored.preferred ?? preferred
  for (const [env, session] of stored.sessions) sessions.set(env, session)
  storeSessions(sessions, preferred)
  const answered = new Set<string>()
  const allAnswered = new Promise<void>((resolve) =>
    tabs.addEventListener('message', ({ data }: MessageEvent<SessionMessage>) => {
      if (data === 'who-is-there') {
        for (const [env, session] of sessions) if (!session.hasEnded) broadcastToTabs([env, session])
        return
      }
      if ((data[1]?.since ?? Infinity) >= (sessions.get(data[0])?.since ?? 0)) setSession(...data)
      if (answered.add(data[0]).size === ENVIRONMENTS.length) resolve()
    }),
  )
  broadcastToTabs('who-is-there')
  const confirmed = Promise.all(stored.sessions.map((one) => confirmSession(...one)))
  await Promise.all([Promise.race([allAnswered, pause(WAIT_MS.tabs)]), Promise.race([confirmed, pause(WAIT_MS.vault)])])
}

/**
 * Asks Vault whether a stored token is still valid. If this tab was closed and reopened, another tab may have revoked
 * or renewed the token in between. Keeps the session if Vault is unavailable.
 */
async function confirmSession(env: string, { token }: Session): Promise<void> {
  const facts = await describeToken(env, token).catch((error: unknown) =>
    isRequestFailure(error, 'denied') ? 'invalid' : expecting('unavailable', 'lost', 'refused', 'absent')(error),
  )
  const current = sessions.get(env)
  if (facts === undefined || current?.token !== token) return
  if (facts === 'invalid') setSession(env, undefined)
  else setSession(env, { ...current, ...facts, renewAt: Math.min(current.renewAt, facts.renewAt) })
}

export function signedIn(): string[] {
  return ENVIRONMENTS.filter((env) => sessions.has(env))
}

export function defaultEnvironment(): string {
  return sessions.has(preferred) ? preferred : (signedIn()[0] ?? preferred)
}

/** Makes `env` the default environment of this tab. */
export function prefer(env: string): void {
  preferred = env
  storeSessions(sessions, preferred)
}

/** How many earlier sign-ins to remember in `Session.replaced`. The tokens of older ones have usually expired. */
const MAX_REPLACED = 20

export async function beginSession(env: string, token: string): Promise<void> {
  share(env, await newSession(env, token, false))
}

/**
 * Starts the sessions for several environments together, so that the first screen can show all of them. If one login
 * fails, the other sessions still start.
 */
export async function beginSessions(
  logins: readonly Promise<{ readonly env: string } & Omit<Login, 'id'>>[],
): Promise<void> {
  const results = await Promise.allSettled(
    logins.map((login) =>
      login.then(async ({ env, token, isLent }) => [env, await newSession(env, token, isLent)] as const),
    ),
  )
  for (const result of results) if (result.status === 'fulfilled') share(...result.value)
  for (const result of results) if (result.status === 'rejected') throw result.reason
}

async function newSession(env: string, token: string, isLent: boolean): Promise<Session> {
  const facts = await describeToken(env, token)
  const earlier = loginsOf(sessions.get(env))
  const wasLent = earlier.some((one) => one.token === token && one.isLent)
  const login = { id: crypto.randomUUID(), token, isLent: isLent || wasLent }
  const replaced = earlier.map((one) => ({ ...one, isLent: one.token === token ? login.isLent : one.isLent }))
  return { ...login, ...facts, since: Date.now(), replaced: replaced.slice(0, MAX_REPLACED) }
}

function loginsOf(session: Session | undefined): Login[] {
  if (session === undefined) return []
  const { id, token, isLent, replaced } = session
  return [{ id, token, isLent }, ...replaced]
}

async function describeToken(env: string, token: string) {
  const { data } = await send<TokenFacts>(env, 'GET', 'auth/token/lookup-self', { token })
  const name = data.meta?.username ?? data.meta?.role_name ?? data.display_name
  return { name, ...lifeOf(data.expire_time ? data.ttl : Infinity, data.renewable === true) }
}

function lifeOf(seconds: number, isRenewable: boolean) {
  return { endsAt: Date.now() + seconds * 1000, renewAt: isRenewable ? Date.now() + seconds * 500 : Infinity }
}

/** Renews the tokens that are due. Called only on a key press or click, so that the token of an idle tab expires. */
export async function renewSessions(): Promise<void> {
  for (const [env, session] of sessions) {
    if (session.hasEnded || Date.now() < session.renewAt) continue
    const { token } = session
    sessions.set(env, { ...session, renewAt: Date.now() + 30_000 })
    // If renewal fails, the token expires as scheduled and the UI warns.
    const response = await send(env, 'POST', 'auth/token/renew-self', { token, body: {} }).catch(
      expecting('unavailable', 'lost', 'denied', 'refused'),
    )
    if (response?.auth && sessions.get(env)?.token === token)
      share(env, { ...session, ...lifeOf(response.auth.lease_duration, true) })
  }
}

/** Removes the tokens from all open tabs immediately, then revokes them. */
export async function signOut(environments: readonly string[] = signedIn()): Promise<void> {
  await Promise.all(
    environments.flatMap((env) => {
      const logins = loginsOf(sessions.get(env))
      share(env, undefined)
      return logins.map((login) => endLogin(env, login))
    }),
  )
}

async function endLogin(env: string, { id, token, isLent }: Login): Promise<void> {
  try {
    if (isLent) await noteSignOut(id)
    else await send(env, 'POST', 'auth/token/revoke-self', { token }).catch(expecting('denied'))
  } catch (cause) {
    if (!isLent) await Promise.allSettled([noteSignOut(id)])
    throw new Error(
      isLent
        ? `You are signed out in this tab, but plenum ui did not respond. If you reopen a closed tab, it may still be signed in to ${env}.`
        : `You are signed out, but your token for ${env} could not be revoked. It stays valid until it expires.`,
      { cause },
    )
  }
}

/**
 * Reports a sign-out to the web UI's server, which adds `id` to `signedOut` in hub.json. Open tabs learn of a sign-out
 * through a broadcast. A closed or suspended tab misses the broadcast and may still have a valid token, so it checks
 * hub.json when it is restored.
 */
async function noteSignOut(id: string): Promise<void> {
  if (site.signedOut !== undefined) await fetch(`/ui/signed-out/${id}`, { method: 'POST' })
}

/** @throws {RequestFailure} if the session has ended */
export function tokenFor(env: string): string {
  const session = sessions.get(env)
  if (session === undefined || session.hasEnded) throw endSession(env, undefined)
  return session.token
}

/** Marks the session as ended if it still has this token, which Vault has rejected. Returns the error to throw. */
export function endSession(env: string, token: string | undefined): RequestFailure {
  const session = sessions.get(env)
  if (session !== undefined && session.token === token) share(env, { ...session, hasEnded: true })
  const refusal = new RequestFailure('ended', `Your session in ${env} has expired. Sign in and try again.`)
  expiredIn.set(refusal, env)
  return refusal
}

const expiredIn = new WeakMap<RequestFailure, string>()

/** Returns whether `error` was caused by an expired session and the user has since signed in again. */
export function isSignedInAgain(error: unknown): boolean {
  const session = error instanceof RequestFailure ? sessions.get(expiredIn.get(error) ?? '') : undefined
  return session !== undefined && !session.hasEnded
}
