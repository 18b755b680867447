/**
 * Reads secrets of KV version 1, which older Vaults have: one value for each path, no versions, no metadata.
 *
 * Invariant: a secret's data is wrapped in `Sensitive` as soon as it is decoded.
 *
 * Left out: writing and deleting. Plenum writes only to version 2, because version 1 has no check-and-set.
 */
import { sensitive } from '../base/sensitive/index.ts'
import { ask, askForChildren } from './ask.ts'
import type { VaultClient } from './client.ts'
import type { SecretData } from './kv-mount.ts'
import { encodeFolder, encodePath } from './path.ts'

/**
 * Returns undefined when there is no secret at the path. A mount of KV version 2 looks empty in the same way, because
 * it answers only paths of its own API. `exactNumbers`: see `VaultRequestOptions`.
 */
export async function readPlainSecret(
  client: VaultClient,
  mount: string,
  path: string,
  signal?: AbortSignal,
  exactNumbers = false,
): Promise<SecretData | undefined> {
  const reply = await ask(client, 'GET', `${encodeFolder(mount)}/${encodePath(path)}`, { exactNumbers, signal })
  return reply.status === 404 ? undefined : sensitive(reply.body.at('data').record())
}

/**
 * Returns the direct children of a folder (`''`: of the mount). Names of folders end with `/`, so a name that is both a
 * secret and a folder is there twice.
 */
export async function listPlainSecrets(
  client: VaultClient,
  mount: string,
  prefix: string,
  signal?: AbortSignal,
): Promise<string[]> {
  const path = prefix === '' ? encodeFolder(mount) : `${encodeFolder(mount)}/${encodeFolder(prefix)}`
  return askForChildren(client, path, signal)
}
