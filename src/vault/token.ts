/** Operations on the client's own token. */
import { type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { requestVault } from './typed-request.ts'
import type { JsonRecord } from './decode.ts'
import { type LoginResult, loginResultOf } from './login.ts'
import type { VaultRequester } from './requester.ts'

export interface TokenInfo {
  readonly accessor: string
  readonly displayName: string
  /** The API path that created the token, such as `auth/userpass/login/ada`. */
  readonly path: string
  /** The token's policies, including those inherited from its entity and groups. */
  readonly policies: readonly string[]
  /** `service` or `batch`. */
  readonly type: string
  /** The remaining TTL in seconds. 0 means that the token never expires. */
  readonly ttlSeconds: number
  /** The expiry time in Unix ms, or undefined if the token never expires. */
  readonly expiresAt: number | undefined
  readonly renewable: boolean
  readonly metadata: Readonly<Record<string, string>>
}

/**
 * Looks up the client's token. Throws 'vault-denied' if it is invalid. Consumes one use if the token has limited uses.
 */
export async function lookupSelf(client: VaultRequester, signal?: AbortSignal): Promise<TokenInfo> {
  const { body } = await requestVault(client, 'GET', 'auth/token/lookup-self', { signal })
  const data = body.at('data')
  return {
    accessor: data.at('accessor').string(),
    displayName: data.at('display_name').string(),
    path: data.at('path').optional()?.string() ?? '',
    policies: [...data.at('policies').strings(), ...(data.at('identity_policies').optional()?.strings() ?? [])],
    type: data.at('type').string(),
    ttlSeconds: data.at('ttl').count(),
    expiresAt: data.at('expire_time').optional()?.time(),
    renewable: data.at('renewable').optional()?.boolean() ?? false,
    metadata: data.at('meta').stringMap(),
  }
}

/** Renews the client's token for its default TTL, up to its maximum TTL. */
export async function renewSelf(client: VaultRequester): Promise<LoginResult> {
  return loginResultOf((await requestVault(client, 'POST', 'auth/token/renew-self', { body: {} })).body)
}

/** Immediately revokes the client's token and its children. A job that logs in should call this when it finishes. */
export async function revokeSelf(client: VaultRequester, signal?: AbortSignal): Promise<void> {
  await requestVault(client, 'POST', 'auth/token/revoke-self', { signal })
}

/**
 * Creates a child of the client's token. The child has the same permissions as its parent, and is revoked when the
 * parent is revoked. `settings` are the parameters of `auth/token/create`.
 */
export async function createChildToken(
  client: VaultRequester,
  settings: JsonRecord,
  signal?: AbortSignal,
): Promise<Sensitive<string>> {
  const { body } = await requestVault(client, 'POST', 'auth/token/create', { body: settings, signal })
  return sensitive(body.at('auth').at('client_token').string())
}
