/** Roles, users and groups of any auth method, as far as they are alike: they have a name and hold policies. */
import { ask, askForKeys } from './ask.ts'
import type { VaultClient } from './client.ts'

export function listHolders(client: VaultClient, folder: string, signal?: AbortSignal): Promise<string[]> {
  return askForKeys(client, folder, signal)
}

/** `default` is among them where a login adds it. */
export async function readHeldPolicies(client: VaultClient, path: string, signal?: AbortSignal): Promise<string[]> {
  const { status, body } = await ask(client, 'GET', path, { signal })
  if (status === 404) return []
  const data = body.at('data').record()
  const key = ['token_policies', 'policies'].find((one) => Array.isArray(data[one]))
  const names = key === undefined ? [] : body.at('data').at(key).strings()
  const added = data['token_no_default_policy'] === false ? ['default'] : []
  return [...new Set([...names, ...added].map((name) => name.toLowerCase()))]
}
