/** Finds an auth method, even with a token that may not list auth methods. */
import { type AuthMountInfo, readAuthMounts, readMount, type VaultClient } from '../../vault/index.ts'
import { unlessDenied } from './unreadable.ts'

export async function authAt(
  client: VaultClient,
  path: string,
  signal?: AbortSignal,
): Promise<Pick<AuthMountInfo, 'type'> | undefined> {
  const all = await unlessDenied(() => readAuthMounts(client, signal))
  return all === 'hidden' ? readMount(client, `auth/${path}`, signal) : all.get(`${path}/`)
}
