/** Saves and restores sessions in `sessionStorage`. Stores tokens and their metadata, never the value of an entry. */
import { ENVIRONMENTS, site, vaultIdOf } from './site.ts'
import { readStored, store } from './tab-storage.ts'

export interface Login {
  /** A random id that identifies this sign-in without exposing the token. */
  readonly id: string
  readonly token: string
  /** True if the token is borrowed from the user's CLI login. Signing out must not revoke it. */
  readonly isLent: boolean
}

export interface Session extends Login {
  readonly name: string
  /** The sign-in time. If two tabs have different sessions, the session with the later sign-in time wins. */
  readonly since: number
  readonly endsAt: number
  /** When to renew the token: halfway through its lifetime, or `Infinity` if it is not renewable. */
  readonly renewAt: number
  readonly hasEnded?: boolean
  /**
   * The earlier sign-ins that this session replaced. Signing out invalidates them too, because a closed tab may still
   * have one of their tokens.
   */
  readonly replaced: readonly Login[]
}

const KEY = 'plenum-sessions'

/** Saves the unexpired sessions. `preferred` is the environment that this tab was opened for. */
export function storeSessions(sessions: ReadonlyMap<string, Session>, preferred: string): void {
  const live = [...sessions].flatMap(([env, session]) => (session.hasEnded ? [] : [[vaultIdOf(env), session]]))
  store(KEY, live.length === 0 ? undefined : { preferred, ...Object.fromEntries(live) })
}

/** Reads the stored sessions, skipping any that are corrupt, signed out, or belong to another hub or Vault. */
export function readSessions(): { sessions: [env: string, Session][]; preferred: string | undefined } {
  const stored = readStored(KEY)
  return {
    sessions: ENVIRONMENTS.flatMap((env): [string, Session][] => {
      const session = sessionFrom(stored[vaultIdOf(env)])
      return session === undefined || site.signedOut?.includes(session.id) ? [] : [[env, session]]
    }),
    preferred: ENVIRONMENTS.find((env) => env === stored['preferred']),
  }
}

function sessionFrom(stored: unknown): Session | undefined {
  if (!isLogin(stored)) return undefined
  const { id, token, isLent, name, since, endsAt, renewAt, replaced } = stored
  if (typeof name !== 'string' || typeof since !== 'number') return undefined
  if (!Array.isArray(replaced) || !replaced.every(isLogin)) return undefined
  return { id, token, isLent, name, since, endsAt: timeFrom(endsAt), renewAt: timeFrom(renewAt), replaced }
}

function isLogin(value: unknown): value is Login & Record<string, unknown> {
  const { id, token, isLent } = (value ?? {}) as Record<string, unknown>
  return typeof id === 'string' && typeof token === 'string' && /^[!-~]+$/.test(token) && typeof isLent === 'boolean'
}

/** Restores a stored time. JSON serializes `Infinity` as null. */
function timeFrom(value: unknown): number {
  return typeof value === 'number' ? value : Infinity
}
