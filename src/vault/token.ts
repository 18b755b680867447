/** The client's own token. */
import { type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { ask } from './ask.ts'
import type { JsonRecord } from './decode.ts'
import { type LoginResult, loginResultOf } from './login.ts'
import type { VaultRequester } from './requester.ts'

export interface TokenInfo {
  readonly accessor: string
  readonly displayName: string
  /** The request that created it, such as `auth/userpass/login/ada`. */
  readonly path: string
  /** With those of its entity and groups. */
  readonly policies: readonly string[]
  /** `service` or `batch`. */
  readonly type: string
  /** Seconds left; 0: for ever. */
  readonly ttlSeconds: number
  /** Unix ms; undefined when it does not expire. */
  readonly expiresAt: number | undefined
  readonly renewable: boolean
  readonly metadata: Readonly<Record<string, string>>
}

/** Throws 'vault-denied' when the token is not valid. Costs one use of a token with limited uses. */
export async function lookupSelf(client: VaultRequester, signal?: AbortSignal): Promise<TokenInfo> {
  const { body } = await ask(client, 'GET', 'auth/token/lookup-self', { signal })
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

/** Extends the client's token by its usual time, up to its maximum. */
export async function renewSelf(client: VaultRequester): Promise<LoginResult> {
  return loginResultOf((await ask(client, 'POST', 'auth/token/renew-self', { body: {} })).body)
}

/** Revokes the client's token and its children at once. A job that has logged in should do this at its end. */
export async function revokeSelf(client: VaultRequester, signal?: AbortSignal): Promise<void> {
  await ask(client, 'POST', 'auth/token/revoke-self', { signal })
}

/** Makes a token with the rights of the client's own, which ends with it. `settings` are those of `auth/token/create`. */
export async function createChildToken(
  client: VaultRequester,
  settings: JsonRecord,
  signal?: AbortSignal,
): Promise<Sensitive<string>> {
  const { body } = await ask(client, 'POST', 'auth/token/create', { body: settings, signal })
  return sensitive(body.at('auth').at('client_token').string())
}
