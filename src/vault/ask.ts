/**
 * Sends a request and wraps the answer in a `Field`, which checks types. The typed functions of this folder are built
 * on this.
 */
import type { VaultRequestOptions } from './client-options.ts'
import { Field } from './decode.ts'
import { VaultError, type VaultMethod } from './errors.ts'
import type { VaultRequester } from './requester.ts'

export interface Reply {
  readonly status: number
  /** The whole body: `reply.body.at('data')`. */
  readonly body: Field
}

export async function ask(
  client: VaultRequester,
  method: VaultMethod,
  path: string,
  options: VaultRequestOptions = {},
): Promise<Reply> {
  const answer = await client.request(method, path, options)
  return { status: answer.status, body: new Field(answer.body, { method, path, address: client.address }) }
}

/** Returns the keys of a list. Vault answers an empty list with 404; the result is then an empty array. */
export async function askForKeys(client: VaultRequester, path: string, signal?: AbortSignal): Promise<string[]> {
  const reply = await ask(client, 'LIST', path, { signal })
  return reply.status === 404 ? [] : reply.body.at('data').at('keys').strings()
}

/** Like `askForKeys`, for a folder of secrets: the names of its children. Names of folders end with `/`. */
export async function askForChildren(client: VaultRequester, path: string, signal?: AbortSignal): Promise<string[]> {
  const keys = await askForKeys(client, path, signal)
  const odd = keys.findIndex((key) => !/^[^/]+\/?$/.test(key))
  if (odd === -1) return keys
  const call = { method: 'LIST', path, address: client.address } as const
  const message = `LIST ${path}: name ${odd} in the answer from ${client.address} is not valid; is this a Vault?`
  throw new VaultError('vault-malformed-answer', message, call)
}
