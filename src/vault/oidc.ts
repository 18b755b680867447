/** The two requests of a browser login with an OIDC method at `auth/<mount>`. */
import { type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { ask } from './ask.ts'
import type { VaultClient } from './client.ts'
import { type LoginResult, loginResultOf } from './login.ts'
import { encodeFolder } from './path.ts'

/** Where `plenum login` and `vault login` wait for the browser. */
export const CLI_CALLBACK = 'http://localhost:8250/oidc/callback'

export interface OidcRequest {
  readonly mount: string
  readonly role: string
  /** Vault finishes the login only for a caller that knows it. */
  readonly nonce: Sensitive<string>
}

/** The provider's login page. Empty if there is no such role, or it does not allow `CLI_CALLBACK`. */
export async function startOidcLogin(
  client: VaultClient,
  { mount, role, nonce }: OidcRequest,
  signal: AbortSignal,
): Promise<string> {
  const { body } = await ask(client, 'POST', `auth/${encodeFolder(mount)}/oidc/auth_url`, {
    body: sensitive({ role, redirect_uri: CLI_CALLBACK, client_nonce: nonce.reveal() }),
    signal,
  })
  return body.at('data').at('auth_url').string()
}

/** A person whom the role does not admit is a VaultError 'vault-bad-request'. */
export async function finishOidcLogin(
  client: VaultClient,
  { mount, nonce }: OidcRequest,
  state: string,
  code: Sensitive<string>,
): Promise<LoginResult> {
  const query = { state, code: code.reveal(), client_nonce: nonce.reveal() }
  const { body } = await ask(client, 'GET', `auth/${encodeFolder(mount)}/oidc/callback`, { query })
  return loginResultOf(body)
}
