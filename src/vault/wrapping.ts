/** Response wrapping: Vault keeps data behind a token that can be used once. */
import { type Json, type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { ask } from './ask.ts'
import type { Field } from './decode.ts'
import type { VaultRequester } from './requester.ts'

export interface Wrapped {
  readonly token: Sensitive<string>
  /** Unix ms, by the server's clock. */
  readonly expiresAt: number
}

/** Vault's `default` policy allows this. The wrapping token outlives the token that made it. */
export async function wrapData(
  client: VaultRequester,
  data: Sensitive<Json>,
  wrapSeconds: number,
  signal?: AbortSignal,
): Promise<Wrapped> {
  const { body } = await ask(client, 'POST', 'sys/wrapping/wrap', { body: data, wrapSeconds, signal })
  const info = body.at('wrap_info')
  const expiresAt = info.at('creation_time').time() + info.at('ttl').count() * 1000
  return { token: sensitive(info.at('token').string()), expiresAt }
}

/** Checks a wrapping token without using it up. One that is used or expired is a VaultError 'vault-bad-request'. */
export async function lookupWrapped(
  client: VaultRequester,
  token: Sensitive<string>,
  signal: AbortSignal,
): Promise<void> {
  await ask(client, 'POST', 'sys/wrapping/lookup', { body: token.map((text) => ({ token: text })), signal })
}

/** The client's token is the wrapping token. */
export async function unwrapData(client: VaultRequester): Promise<Field> {
  return (await ask(client, 'POST', 'sys/wrapping/unwrap')).body.at('data')
}
