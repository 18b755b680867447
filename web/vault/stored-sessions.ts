/** A session, and its form in `sessionStorage`: tokens and what Vault said about them, never a secret's value. */
import type { Author } from '../../src/hub/change-records.ts'
import { ENVIRONMENTS, site, vaultIdOf } from './site.ts'
import { readStored, store } from './tab-storage.ts'

export interface Login {
  /** Random. It names the login where the token must not appear. */
  readonly id: string
  readonly token: string
  /** The token is the person's own, from the command line. Signing out must not revoke it. */
  readonly isLent: boolean
}

export interface Session extends Login {
  readonly name: string
  /** For change records. */
  readonly identity?: Author
  /** Between tabs, the later sign-in wins. */
  readonly since: number
  readonly endsAt: number
  /** Half of its time has passed by then. Infinite for a token that cannot be renewed. */
  readonly renewAt: number
  readonly hasEnded?: boolean
  /** Logins that this one replaced. A closed tab may still have them, so signing out ends them too. */
  readonly replaced: readonly Login[]
}

const KEY = 'plenum-sessions'

/** `preferred` is the environment that this tab was opened for. */
export function storeSessions(sessions: ReadonlyMap<string, Session>, preferred: string): void {
  const live = [...sessions].flatMap(([env, session]) => (session.hasEnded ? [] : [[vaultIdOf(env), session]]))
  store(KEY, live.length === 0 ? undefined : { preferred, ...Object.fromEntries(live) })
}

/** Leaves out sessions that are damaged, signed out, or for another hub or Vault. */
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
  const { id, token, isLent, name, identity, since, endsAt, renewAt, replaced } = stored
  if (typeof name !== 'string' || typeof since !== 'number' || !isAuthor(identity)) return undefined
  if (!Array.isArray(replaced) || !replaced.every(isLogin)) return undefined
  return { id, token, isLent, name, identity, since, endsAt: timeFrom(endsAt), renewAt: timeFrom(renewAt), replaced }
}

function isLogin(value: unknown): value is Login & Record<string, unknown> {
  const { id, token, isLent } = (value ?? {}) as Record<string, unknown>
  return typeof id === 'string' && typeof token === 'string' && /^[!-~]+$/.test(token) && typeof isLent === 'boolean'
}

function isAuthor(value: unknown): value is Author {
  return typeof value === 'object' && value !== null && Object.values(value).every((one) => typeof one === 'string')
}

/** JSON writes Infinity as null. */
function timeFrom(value: unknown): number {
  return typeof value === 'number' ? value : Infinity
}
