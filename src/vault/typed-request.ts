/**
 * Sends a request and wraps the response in a `Field` for type-checked access. The typed functions in this folder are
 * built on these helpers.
 */
import type { VaultRequestOptions } from './client-options.ts'
import { Field } from './decode.ts'
import { VaultError, type VaultMethod } from './errors.ts'
import type { VaultRequester } from './requester.ts'

export interface Reply {
  readonly status: number
  /** The whole response body. Use `reply.body.at('data')` for the payload. */
  readonly body: Field
}

export async function requestVault(
  client: VaultRequester,
  method: VaultMethod,
  path: string,
  options: VaultRequestOptions = {},
): Promise<Reply> {
  const response = await client.request(method, path, options)
  return { status: response.status, body: new Field(response.body, { method, path, address: client.address }) }
}

/**
 * Returns the keys of a LIST response. Vault responds with 404 if there are no keys, so a 404 produces an empty array.
 */
export async function requestKeys(client: VaultRequester, path: string, signal?: AbortSignal): Promise<string[]> {
  const reply = await requestVault(client, 'LIST', path, { signal })
  return reply.status === 404 ? [] : reply.body.at('data').at('keys').strings()
}

/** Like `requestKeys`, but for a folder of secrets. Returns the names of its children; folder names end with `/`. */
export async function requestChildren(client: VaultRequester, path: string, signal?: AbortSignal): Promise<string[]> {
  const keys = await requestKeys(client, path, signal)
  const invalid = keys.findIndex((key) => !/^[^/]+\/?$/.test(key))
  if (invalid === -1) return keys
  const call = { method: 'LIST', path, address: client.address } as const
  const message = `LIST ${path}: the response from ${client.address} contains an invalid name at index ${invalid}; check that the address points to Vault`
  throw new VaultError('vault-malformed-answer', message, call)
}
