/**
 * The person's token for each environment. Tokens are kept in memory alone, and open tabs give them to each other. Every
 * change is announced by the event `session`.
 */
import type { Author } from '../../src/hub/change-records.ts'
import { expecting, isRefusal, type Method, Refusal, send, type Sending } from './request.ts'
import { ENVIRONMENTS, site } from './site.ts'

interface Session {
  readonly token: string
  readonly name: string
  /** For change records. */
  readonly identity?: Author
  readonly endsAt: number
  /** Half of its time has passed by then. Infinite for a token that cannot be renewed. */
  readonly renewAt: number
  readonly hasEnded?: boolean
}

interface TokenFacts {
  readonly display_name: string
  readonly meta: { username?: string; role_name?: string } | null
  readonly ttl: number
  readonly expire_time: string | null
  readonly renewable?: boolean
}

type SessionMessage = 'who-is-there' | readonly [env: string, session: Session | undefined]

export const sessions = new Map<string, Session>()

// Another hub may be served on this port later. Its tabs must not get these tokens.
const tabs = new BroadcastChannel(JSON.stringify([site.hub, site.environments]))
const tell: (news: SessionMessage) => void = tabs.postMessage.bind(tabs)

function keep(env: string, session: Session | undefined): void {
  if (session === undefined) sessions.delete(env)
  else sessions.set(env, session)
  dispatchEvent(new Event('session'))
}

function share(env: string, session: Session | undefined): void {
  keep(env, session)
  tell([env, session])
}

/** Waits a moment for their answer, so that a new tab does not show the sign-in first. */
export function joinTabs(): Promise<void> {
  return new Promise((resolve) => {
    tabs.addEventListener('message', ({ data }: MessageEvent<SessionMessage>) => {
      if (data === 'who-is-there') for (const one of sessions) tell(one)
      else keep(...data)
    })
    tell('who-is-there')
    setTimeout(resolve, 80)
  })
}

export function signedIn(): string[] {
  return ENVIRONMENTS.filter((env) => sessions.has(env))
}

export function defaultEnvironment(): string {
  return sessions.has(site.environment) ? site.environment : (signedIn()[0] ?? site.environment)
}

export async function beginSession(env: string, token: string): Promise<void> {
  const { data } = await send<TokenFacts>(env, 'GET', 'auth/token/lookup-self', { token })
  const name = data.meta?.username ?? data.meta?.role_name ?? data.display_name
  const { username: person, role_name: role } = data.meta ?? {}
  const identity = (person ?? role) === undefined ? { token: name } : { person, role }
  share(env, { token, name, identity, ...lifeOf(data.expire_time ? data.ttl : Infinity, data.renewable === true) })
}

function lifeOf(seconds: number, isRenewable: boolean) {
  return { endsAt: Date.now() + seconds * 1000, renewAt: isRenewable ? Date.now() + seconds * 500 : Infinity }
}

/** For each key and click, so that the token of a page that nobody uses ends. */
export async function renewSessions(): Promise<void> {
  for (const [env, session] of sessions) {
    if (session.hasEnded || Date.now() < session.renewAt) continue
    const { token } = session
    sessions.set(env, { ...session, renewAt: Date.now() + 30_000 })
    // Without a renewal the token keeps its end, of which the page warns.
    const answer = await send(env, 'POST', 'auth/token/renew-self', { token, body: {} }).catch(
      expecting('away', 'denied', 'refused'),
    )
    if (answer?.auth && sessions.get(env)?.token === token)
      share(env, { ...session, ...lifeOf(answer.auth.lease_duration, true) })
  }
}

export function forget(env: string): void {
  share(env, undefined)
}

/** Forgets all tokens at once, then revokes them. */
export async function signOut(): Promise<void> {
  await Promise.all(
    Array.from(sessions, async ([env, { token }]) => {
      forget(env)
      await send(env, 'POST', 'auth/token/revoke-self', { token })
        .catch(expecting('denied'))
        .catch((cause: unknown) => {
          throw new Error(
            `You are signed out, but the Vault of ${env} did not revoke your token. It is valid until it ends.`,
            { cause },
          )
        })
    }),
  )
}

/** A request as the person. Vault answers an ended token as it does a missing right, so a second request tells them apart. */
export async function ask<Data>(env: string, method: Method, path: string, sending: Sending = {}): Promise<Data> {
  const session = sessions.get(env)
  if (session !== undefined && !session.hasEnded) {
    const { token } = session
    try {
      return (await send<Data>(env, method, path, { ...sending, token })).data
    } catch (error) {
      if (!isRefusal(error, 'denied')) throw error
      if (await send(env, 'GET', 'auth/token/lookup-self', { token }).catch(expecting('denied'))) throw error
      if (sessions.get(env)?.token === token) share(env, { ...session, hasEnded: true })
    }
  }
  throw new Refusal('ended', `Your sign-in to ${env} had ended. Try again once you are signed in.`)
}

export async function list(env: string, path: string): Promise<string[]> {
  return (await ask<{ keys?: string[] }>(env, 'LIST', path).catch(expecting('absent')))?.keys ?? []
}

export type May = (capability: 'read' | 'create' | 'update' | 'patch', path: string) => boolean

export async function ownRights(env: string, paths: readonly string[]): Promise<May> {
  const rights = await ask<Record<string, string[]>>(env, 'POST', 'sys/capabilities-self', { body: { paths } })
  return (capability, path) => rights[path]?.some((one) => one === capability || one === 'root') === true
}
