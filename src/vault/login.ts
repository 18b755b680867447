/**
 * Logs in to Vault: sends credentials and returns a token. Separate from `approle.ts`, which administers roles with a
 * `VaultClient`: a client needs a token provider first, and that needs only what is here.
 */
import { type Json, type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { Field } from './decode.ts'
import { encodeFolder, encodeName } from './path.ts'
import type { VaultAnswer } from './refusals.ts'

/** All that a token provider needs to log in: a POST without a token. `VaultClient` implements it. */
export interface LoginTransport {
  readonly address: string
  login(path: string, body: Sensitive<Json>): Promise<VaultAnswer>
}

export interface AppRoleCredentials {
  /** Where the auth method is mounted below `auth/`, for example `approle`. */
  readonly mount: string
  readonly roleId: Sensitive<string>
  readonly secretId: Sensitive<string>
}

export interface LoginResult {
  readonly token: Sensitive<string>
  readonly accessor: string
  readonly policies: readonly string[]
  /** Seconds the token lives; 0: for ever. */
  readonly leaseSeconds: number
  readonly renewable: boolean
  /** Requests the token is good for; 0: no limit. */
  readonly uses: number
  /** `role_name` and the secret-id's metadata. */
  readonly metadata: Readonly<Record<string, string>>
}

/** The token of a platform, such as that of a pod's service account, for the method Kubernetes or JWT. */
export interface PlatformCredentials {
  readonly mount: string
  /** The name of the role. */
  readonly role: string
  readonly jwt: Sensitive<string>
}

/** Wrong credentials are a VaultError 'vault-bad-request' (status 400). */
export async function loginAppRole(transport: LoginTransport, credentials: AppRoleCredentials): Promise<LoginResult> {
  const { mount, roleId, secretId } = credentials
  return logIn(transport, mount, sensitive<Json>({ role_id: roleId.reveal(), secret_id: secretId.reveal() }))
}

/** A token that the role does not admit is a VaultError 'vault-bad-request' or 'vault-denied'. */
export async function loginPlatform(
  transport: LoginTransport,
  { mount, role, jwt }: PlatformCredentials,
): Promise<LoginResult> {
  return logIn(transport, mount, sensitive<Json>({ role, jwt: jwt.reveal() }))
}

/** A wrong name or password is a VaultError 'vault-bad-request'; a user who is locked out gets 'vault-denied'. */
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

/** Whether the text is printable ASCII without spaces, and so fits into a header. */
export function isToken(text: string): boolean {
  return /^[\x21-\x7e]+$/.test(text)
}
