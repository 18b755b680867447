/** The two requests that make up a browser login with the OIDC auth method at `auth/<mount>`. */
import { type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { requestVault } from './typed-request.ts'
import type { VaultClient } from './client.ts'
import { type LoginResult, loginResultOf } from './login.ts'
import { encodeFolder } from './path.ts'
import { VaultError } from './errors.ts'

/** The callback URL that `plenum login` and `vault login` listen on for the browser's redirect. */
export const CLI_CALLBACK = 'http://localhost:8250/oidc/callback'

export interface OidcRequest {
  readonly mount: string
  /** An empty string selects the auth method's default role. */
  readonly role: string
  /** The client nonce. Vault completes the login only if the callback request includes the same value. */
  readonly nonce: Sensitive<string>
}

/**
 * Returns the URL of the identity provider's login page. The URL is empty if the role does not exist, or if
 * `CLI_CALLBACK` is missing from the role's allowed redirect URIs.
 */
export async function startOidcLogin(
  client: VaultClient,
  { mount, role, nonce }: OidcRequest,
  signal: AbortSignal,
): Promise<string> {
  const { body } = await requestVault(client, 'POST', `auth/${encodeFolder(mount)}/oidc/auth_url`, {
    body: sensitive({ role, redirect_uri: CLI_CALLBACK, client_nonce: nonce.reveal() }),
    signal,
  })
  return body.at('data').at('auth_url').string()
}

/**
 * Gives Vault the ID token from a provider that sends no code. Vault keeps it for `finishOidcLogin`, which reports
 * whether it was accepted.
 */
export async function postIdToken(
  client: VaultClient,
  { mount }: OidcRequest,
  state: string,
  idToken: Sensitive<string>,
): Promise<void> {
  const body = sensitive({ state, id_token: idToken.reveal() })
  await client.request('POST', `auth/${encodeFolder(mount)}/oidc/callback`, { body }).catch((error: unknown) => {
    // Vault responds with a web page, even on success.
    if (!(error instanceof VaultError && error.code === 'vault-malformed-answer')) throw error
  })
}

/** Completes an OIDC login. Throws 'vault-bad-request' if the role does not accept the user. */
export async function finishOidcLogin(
  client: VaultClient,
  { mount, nonce }: OidcRequest,
  state: string,
  code: Sensitive<string>,
): Promise<LoginResult> {
  const query = { state, code: code.reveal(), client_nonce: nonce.reveal() }
  const { body } = await requestVault(client, 'GET', `auth/${encodeFolder(mount)}/oidc/callback`, { query })
  return loginResultOf(body)
}
