/** Response wrapping: Vault stores data and returns a single-use token for retrieving it. */
import { type Json, type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { requestVault } from './typed-request.ts'
import type { Field } from './decode.ts'
import type { VaultRequester } from './requester.ts'

export interface Wrapped {
  readonly token: Sensitive<string>
  /** When the wrapping token expires, in Unix ms by the server's clock. */
  readonly expiresAt: number
}

/**
 * Wraps data in a single-use token. Vault's `default` policy allows this request. The wrapping token stays valid even
 * after the token that created it has expired.
 */
export async function wrapData(
  client: VaultRequester,
  data: Sensitive<Json>,
  wrapSeconds: number,
  signal?: AbortSignal,
): Promise<Wrapped> {
  const { body } = await requestVault(client, 'POST', 'sys/wrapping/wrap', { body: data, wrapSeconds, signal })
  const info = body.at('wrap_info')
  const expiresAt = info.at('creation_time').time() + info.at('ttl').count() * 1000
  return { token: sensitive(info.at('token').string()), expiresAt }
}

/** Checks a wrapping token without consuming it. Throws 'vault-bad-request' if it has expired or was already used. */
export async function lookupWrapped(
  client: VaultRequester,
  token: Sensitive<string>,
  signal: AbortSignal,
): Promise<void> {
  await requestVault(client, 'POST', 'sys/wrapping/lookup', { body: token.map((text) => ({ token: text })), signal })
}

/** Returns the wrapped data. The client must use the wrapping token as its token. */
export async function unwrapData(client: VaultRequester): Promise<Field> {
  return (await requestVault(client, 'POST', 'sys/wrapping/unwrap')).body.at('data')
}
