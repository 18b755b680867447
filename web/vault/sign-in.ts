/** The sign-in methods: password, SSO, token, AppRole, and single-use links. */
import { AUTH_MOUNT } from '../../src/hub/index.ts'
import { addressOf } from '../address.ts'
import { type VaultResponseBody, expecting, isRequestFailure, send } from './request.ts'
import { beginSession, beginSessions } from './session.ts'
import { environmentOf, vaultIdOf } from './site.ts'
import { readStored, store } from './tab-storage.ts'

export interface SignInMethod {
  readonly type: 'userpass' | 'oidc' | 'token' | 'approle'
  readonly mount: string
}

export function defaultSignInMethods(env: string): readonly [SignInMethod, ...SignInMethod[]] {
  return [
    { type: 'userpass', mount: environmentOf(env).userpass },
    { type: 'oidc', mount: 'oidc' },
    { type: 'token', mount: 'token' },
    { type: 'approle', mount: AUTH_MOUNT },
  ]
}

/**
 * Returns the sign-in methods to offer. Before login, Vault lists only the auth methods that are configured as publicly
 * visible. The UI therefore also offers the methods in `defaultSignInMethods`, in case they are enabled but
 * unlisted.
 */
export async function listSignInMethods(env: string): Promise<SignInMethod[]> {
  const response = await send<{ auth?: Record<string, { type: string }> }>(env, 'GET', 'sys/internal/ui/mounts').catch(
    expecting('absent', 'denied'),
  )
  const listed = Object.entries(response?.data.auth ?? {})
  return defaultSignInMethods(env).flatMap((usual) => {
    const mounts = listed.flatMap(([path, { type }]) => (type === usual.type ? path.slice(0, -1) : []))
    const all = usual.type === 'oidc' && mounts.length > 0 ? mounts : new Set([usual.mount, ...mounts])
    return Array.from(all, (mount) => ({ ...usual, mount }))
  })
}

function tokenOf({ auth }: VaultResponseBody<unknown>): string {
  if (!auth?.client_token)
    throw new Error('Vault returned no token. If it requires MFA, log in with the Vault CLI and paste that token.')
  return auth.client_token
}

const BAD_CREDENTIAL_MESSAGES = {
  userpass: 'Wrong username or password.',
  approle: 'Wrong role ID or secret ID.',
  token: 'This token is invalid or has expired.',
}

export class SignInRefused extends Error {}

export async function signIn(
  env: string,
  type: keyof typeof BAD_CREDENTIAL_MESSAGES,
  mount: string,
  name: string,
  secret: string,
): Promise<void> {
  try {
    if (type === 'token') return await beginSession(env, encodeURI(secret.trim()))
    const response = await (type === 'userpass'
      ? send(env, 'POST', `auth/${mount}/login/${name}`, { body: { password: secret } })
      : send(env, 'POST', `auth/${mount}/login`, { body: { role_id: name, secret_id: secret.trim() } }))
    await beginSession(env, tokenOf(response))
  } catch (cause) {
    if (!isRequestFailure(cause, 'denied', 'refused', 'absent')) throw cause
    const isLocked = type !== 'token' && isRequestFailure(cause, 'denied')
    throw new SignInRefused(
      isLocked
        ? 'Vault rejected the sign-in. Either this method is not set up, or the account is locked after failed attempts (usually for 15 minutes).'
        : BAD_CREDENTIAL_MESSAGES[type],
      { cause },
    )
  }
}

export async function unwrap<Data>(env: string, token: string): Promise<VaultResponseBody<Data>> {
  const response = await send<Data>(env, 'POST', 'sys/wrapping/unwrap', { token }).catch(expecting('refused', 'denied'))
  if (response !== undefined) return response
  throw new Error(
    'This link has expired or was already used. Get a new link. If you never used this link, ask an administrator to search the audit log for sys/wrapping/unwrap.',
  )
}

/** Signs in with the wrapped tokens in a link from `plenum ui`. */
export function signInWithLink(link: readonly (readonly [env: string, wrapped: string])[]): Promise<void> {
  return beginSessions(
    link.map(async ([env, wrapped]) => {
      const response = await unwrap<{ token?: string; isLent?: boolean } | null>(env, wrapped)
      const { token, isLent } = response.data ?? {}
      return { env, token: token ?? tokenOf(response), isLent: isLent === true }
    }),
  )
}

const PENDING_SSO_KEY = 'plenum-sign-on'

/**
 * Stores a nonce in `sessionStorage`, then redirects to the identity provider. The nonce ensures that only this tab can
 * finish the sign-in. It also stops a crafted link from signing the tab in as another user.
 */
export async function startSsoSignIn(env: string, mount: string, role: string, to: string): Promise<void> {
  const nonce = crypto.randomUUID()
  const back = location.origin + addressOf(`${env}/oidc/callback`)
  const body = { role, redirect_uri: back, client_nonce: nonce }
  const response = await send<{ auth_url: string }>(env, 'POST', `auth/${mount}/oidc/auth_url`, { body }).catch(
    (error: unknown) =>
      role === environmentOf(env).oidcRole && /role .* could not be found/.test(String(error))
        ? ('no-role' as const)
        : expecting('denied', 'absent')(error),
  )
  // An empty role selects the auth method's default role.
  if (response === 'no-role')
    return startSsoSignIn(env, mount, '', to).catch((cause: unknown) => {
      if (!String(cause).endsWith('missing role')) throw cause
      throw new Error(`auth/${mount} has neither the role ${role} nor a default role. Enter another role.`, { cause })
    })
  if (response === undefined) throw new Error(`SSO is not set up at auth/${mount} in ${env}. Choose another method.`)
  if (!/^https?:\/\//.test(response.data.auth_url))
    throw new Error(
      `Vault returned no sign-in URL. Ask an administrator to check that the ${role === '' ? 'default OIDC role' : `OIDC role ${role}`} exists and allows the redirect URI ${back}.`,
    )
  if (!store(PENDING_SSO_KEY, { nonce, mount, to, vault: vaultIdOf(env) }))
    throw new Error(
      'SSO needs session storage, which your browser blocks for this site. Allow it, or use another method.',
    )
  location.assign(response.data.auth_url)
}

/** Completes an SSO sign-in, and returns the URL that the user originally requested. */
export async function finishSsoSignIn(env: string, state: string, code: string, idToken: string): Promise<string> {
  const { nonce, mount, to, vault } = readStored(PENDING_SSO_KEY)
  store(PENDING_SSO_KEY)
  if (vault !== vaultIdOf(env) || typeof nonce !== 'string' || typeof mount !== 'string' || typeof to !== 'string')
    throw new Error('This sign-in was not started in this tab. Sign in again.')
  if (code === '' && idToken === '')
    throw new Error('Your identity provider did not approve the sign-in. Try again, or contact an administrator.')
  // Vault keeps the ID token for the next request, which judges it. It responds with an error page even on success.
  if (code === '')
    await send(env, 'POST', `auth/${mount}/oidc/callback`, { body: { state, id_token: idToken } }).catch(
      expecting('refused'),
    )
  await beginSession(
    env,
    tokenOf(await send(env, 'GET', `auth/${mount}/oidc/callback`, { query: { state, code, client_nonce: nonce } })),
  )
  return to
}
