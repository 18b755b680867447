/** The sign-in methods: password, SSO, token, AppRole, and single-use links. */
import { AUTH_MOUNT } from '../../src/hub/access-policies.ts'
import { addressOf } from '../address.ts'
import { type Answer, expecting, isRefusal, send } from './request.ts'
import { beginSession, beginSessions } from './session.ts'
import { site, vaultIdOf } from './site.ts'
import { readStored, store } from './tab-storage.ts'

export interface Way {
  readonly type: 'userpass' | 'oidc' | 'token' | 'approle'
  readonly mount: string
}

export const DEFAULT_WAYS: readonly [Way, ...Way[]] = [
  { type: 'userpass', mount: site.userpass },
  { type: 'oidc', mount: 'oidc' },
  { type: 'token', mount: 'token' },
  { type: 'approle', mount: AUTH_MOUNT },
]

/** Vault lists only the methods that were tuned for it, so one that it does not list is offered at its usual mount. */
export async function waysOf(env: string): Promise<Way[]> {
  const answer = await send<{ auth?: Record<string, { type: string }> }>(env, 'GET', 'sys/internal/ui/mounts').catch(
    expecting('absent', 'denied'),
  )
  const listed = Object.entries(answer?.data.auth ?? {})
  return DEFAULT_WAYS.flatMap((usual) => {
    const mounts = listed.flatMap(([path, { type }]) => (type === usual.type ? path.slice(0, -1) : []))
    const all = usual.type === 'oidc' && mounts.length > 0 ? mounts : new Set([usual.mount, ...mounts])
    return Array.from(all, (mount) => ({ ...usual, mount }))
  })
}

export function tokenOf({ auth }: Answer<unknown>): string {
  if (!auth?.client_token)
    throw new Error('Vault returned no token. If it requires MFA, log in with the Vault CLI and paste that token.')
  return auth.client_token
}

const WRONG = {
  userpass: 'Wrong username or password.',
  approle: 'Wrong role ID or secret ID.',
  token: 'This token is invalid or has expired.',
}

export async function signIn(
  env: string,
  type: keyof typeof WRONG,
  mount: string,
  name: string,
  secret: string,
): Promise<void> {
  try {
    if (type === 'token') return await beginSession(env, encodeURI(secret.trim()))
    const answer = await (type === 'userpass'
      ? send(env, 'POST', `auth/${mount}/login/${name}`, { body: { password: secret } })
      : send(env, 'POST', `auth/${mount}/login`, { body: { role_id: name, secret_id: secret.trim() } }))
    await beginSession(env, tokenOf(answer))
  } catch (cause) {
    if (!isRefusal(cause, 'denied', 'refused', 'absent')) throw cause
    const isLocked = type !== 'token' && isRefusal(cause, 'denied')
    throw new Error(
      isLocked
        ? 'Vault refused the sign-in. Either this method is not set up, or the account is locked after failed attempts, usually for 15 minutes.'
        : WRONG[type],
      { cause },
    )
  }
}

export async function unwrap<Data>(env: string, token: string): Promise<Answer<Data>> {
  const answer = await send<Data>(env, 'POST', 'sys/wrapping/unwrap', { token }).catch(expecting('refused', 'denied'))
  if (answer !== undefined) return answer
  throw new Error(
    'This link has expired or was used before. Get a new one. If you did not use it, ask an administrator to search the audit log for sys/wrapping/unwrap.',
  )
}

/** Signs in with the tokens of a link of `plenum ui`. */
export function takeOver(link: readonly (readonly [env: string, wrapped: string])[]): Promise<void> {
  return beginSessions(
    link.map(async ([env, wrapped]) => {
      const answer = await unwrap<{ token?: string; isLent?: boolean } | null>(env, wrapped)
      return { env, token: answer.data?.token ?? tokenOf(answer), isLent: answer.data?.isLent === true }
    }),
  )
}

const UNDER_WAY = 'plenum-sign-on'

/**
 * A nonce waits in `sessionStorage` while the tab is at the issuer, so that only this tab can finish the sign-in, and no
 * link can sign it in as somebody else.
 */
export async function leaveForIssuer(env: string, mount: string, role: string, to: string): Promise<void> {
  const nonce = crypto.randomUUID()
  const back = location.origin + addressOf(`${env}/oidc/callback`)
  const body = { role, redirect_uri: back, client_nonce: nonce }
  const answer = await send<{ auth_url: string }>(env, 'POST', `auth/${mount}/oidc/auth_url`, { body }).catch(
    expecting('denied', 'absent'),
  )
  if (answer === undefined) throw new Error(`The Vault of ${env} has no SSO at auth/${mount}. Choose another method.`)
  if (!/^https?:\/\//.test(answer.data.auth_url))
    throw new Error(`Ask an administrator for a role ${role} that allows the redirect to ${back}.`)
  if (!store(UNDER_WAY, { nonce, mount, to, vault: vaultIdOf(env) }))
    throw new Error(
      'SSO needs session storage, which your browser blocks for this site. Allow it, or use another method.',
    )
  location.assign(answer.data.auth_url)
}

/** Returns the address that the person wanted. */
export async function returnFromIssuer(env: string, state: string, code: string): Promise<string> {
  const { nonce, mount, to, vault } = readStored(UNDER_WAY)
  store(UNDER_WAY)
  if (vault !== vaultIdOf(env) || typeof nonce !== 'string' || typeof mount !== 'string' || typeof to !== 'string')
    throw new Error('This sign-in did not begin in this tab. Sign in again.')
  if (code === '') throw new Error('Your identity provider did not admit you. Try again, or ask an administrator.')
  await beginSession(
    env,
    tokenOf(await send(env, 'GET', `auth/${mount}/oidc/callback`, { query: { state, code, client_nonce: nonce } })),
  )
  return to
}
