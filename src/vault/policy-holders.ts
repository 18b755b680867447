/** Lists the roles, users and groups of any auth method, and reads the policies attached to them. */
import { requestVault, requestKeys } from './typed-request.ts'
import type { VaultRequester } from './requester.ts'

export function listHolders(client: VaultRequester, folder: string, signal?: AbortSignal): Promise<string[]> {
  return requestKeys(client, folder, signal)
}

/** Returns the policies attached to a role, user or group. Includes `default` if Vault adds it at login. */
export async function readHeldPolicies(client: VaultRequester, path: string, signal?: AbortSignal): Promise<string[]> {
  const { status, body } = await requestVault(client, 'GET', path, { signal })
  if (status === 404) return []
  const data = body.at('data').record()
  const key = ['token_policies', 'policies'].find((one) => Array.isArray(data[one]))
  const names = key === undefined ? [] : body.at('data').at(key).strings()
  const added = data['token_no_default_policy'] === false ? ['default'] : []
  return [...new Set([...names, ...added].map((name) => name.toLowerCase()))]
}
