/**
 * Reads KV v1 secrets, which older Vault installations use. KV v1 stores one value per path, with no versions or
 * metadata.
 *
 * Invariant: a secret's data is wrapped in `Sensitive` as soon as it is decoded.
 *
 * Not supported: writing and deleting. Plenum writes only to KV v2, because KV v1 has no check-and-set.
 */
import { sensitive } from '../base/sensitive/index.ts'
import { requestVault, requestChildren } from './typed-request.ts'
import type { VaultClient } from './client.ts'
import type { SecretData } from './kv-mount.ts'
import { encodeFolder, encodePath } from './path.ts'

/**
 * Reads a KV v1 secret, or returns undefined if it does not exist. Also returns undefined on a KV v2 mount, which uses
 * different API paths. For `exactNumbers`, see `VaultRequestOptions`.
 */
export async function readPlainSecret(
  client: VaultClient,
  mount: string,
  path: string,
  signal?: AbortSignal,
  exactNumbers = false,
): Promise<SecretData | undefined> {
  const reply = await requestVault(client, 'GET', `${encodeFolder(mount)}/${encodePath(path)}`, {
    exactNumbers,
    signal,
  })
  return reply.status === 404 ? undefined : sensitive(reply.body.at('data').record())
}

/**
 * Returns the direct children of a folder, or of the mount if `prefix` is empty. Folder names end with `/`, so a name
 * that is both a secret and a folder appears twice.
 */
export async function listPlainSecrets(
  client: VaultClient,
  mount: string,
  prefix: string,
  signal?: AbortSignal,
): Promise<string[]> {
  const path = prefix === '' ? encodeFolder(mount) : `${encodeFolder(mount)}/${encodeFolder(prefix)}`
  return requestChildren(client, path, signal)
}
