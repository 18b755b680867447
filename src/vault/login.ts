/**
 * Logs in to Vault by exchanging credentials for a token.
 *
 * This code is separate from `approle.ts` to avoid a dependency cycle. `approle.ts` depends on `VaultClient`, which
 * depends on the token providers, and the token providers need to log in.
 */
import { type Json, type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { Field } from './decode.ts'
import { encodeFolder, encodeName } from './path.ts'
import type { VaultAnswer } from './responses.ts'

/** The minimal interface that a token provider needs to log in: a POST without a token. `VaultClient` implements it. */
export interface LoginTransport {
  readonly address: string
  login(path: string, body: Sensitive<Json>): Promise<VaultAnswer>
}

export interface AppRoleCredentials {
  /** The mount path of the auth method relative to `auth/`, such as `approle`. */
  readonly mount: string
  readonly roleId: Sensitive<string>
  readonly secretId: Sensitive<string>
}

export interface LoginResult {
  readonly token: Sensitive<string>
  readonly accessor: string
  readonly policies: readonly string[]
  /** The token's TTL in seconds. 0 means that it never expires. */
  readonly leaseSeconds: number
  readonly renewable: boolean
  /** The number of requests that the token can be used for. 0 means unlimited. */
  readonly uses: number
  /** Contains `role_name` and the secret ID's metadata. */
  readonly metadata: Readonly<Record<string, string>>
}

/**
 * Credentials for the Kubernetes or JWT auth method: a platform-issued token, such as a pod's service account token.
 */
export interface PlatformCredentials {
  readonly mount: string
  /** The name of the role. */
  readonly role: string
  readonly jwt: Sensitive<string>
}

/** Logs in with AppRole. Throws 'vault-bad-request' (status 400) if the credentials are invalid. */
export async function loginAppRole(transport: LoginTransport, credentials: AppRoleCredentials): Promise<LoginResult> {
  const { mount, roleId, secretId } = credentials
  return logIn(transport, mount, sensitive<Json>({ role_id: roleId.reveal(), secret_id: secretId.reveal() }))
}

/**
 * Logs in with a platform-issued token. Throws 'vault-bad-request' or 'vault-denied' if the role does not accept the
 * token.
 */
export async function loginPlatform(
  transport: LoginTransport,
  { mount, role, jwt }: PlatformCredentials,
): Promise<LoginResult> {
  return logIn(transport, mount, sensitive<Json>({ role, jwt: jwt.reveal() }))
}

/**
 * Logs in with a user name and password. Throws 'vault-bad-request' if either is wrong, or 'vault-denied' if the user
 * is locked out.
 */
export async function loginUser(
  transport: LoginTransport,
  { mount, name }: { readonly mount: string; readonly name: string },
  password: Sensitive<string>,
): Promise<LoginResult> {
  return logIn(transport, mount, sensitive<Json>({ password: password.reveal() }), `login/${encodeName(name)}`)
}

async function logIn(
  transport: LoginTransport,
  mount: string,
  body: Sensitive<Json>,
  below = 'login',
): Promise<LoginResult> {
  const path = `auth/${encodeFolder(mount)}/${below}`
  const answer = await transport.login(path, body)
  return loginResultOf(new Field(answer.body, { method: 'POST', path, address: transport.address }))
}

/** Reads the response to a login or a renewal. */
export function loginResultOf(body: Field): LoginResult {
  const auth = body.at('auth')
  const token = auth.at('client_token').string()
  if (!isToken(token)) auth.at('client_token').refuse('a token')
  return {
    token: sensitive(token),
    accessor: auth.at('accessor').string(),
    policies: auth.at('policies').optional()?.strings() ?? [],
    leaseSeconds: auth.at('lease_duration').count(),
    renewable: auth.at('renewable').boolean(),
    uses: auth.at('num_uses').optional()?.count() ?? 0,
    metadata: auth.at('metadata').stringMap(),
  }
}

/** Checks whether a string is printable ASCII without spaces, and can therefore be sent in a header. */
export function isToken(text: string): boolean {
  return /^[\x21-\x7e]+$/.test(text)
}
