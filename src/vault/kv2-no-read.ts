/**
 * KV v2 operations that do not require permission to read values: listing secrets, listing their fields, and patching
 * fields.
 */
import type { Json } from '../base/sensitive/index.ts'
import { requestVault } from './typed-request.ts'
import type { JsonRecord } from './decode.ts'
import type { KvWritten, SecretData } from './kv-mount.ts'
import { decodeVersions, decodeWritten, inMount, type SecretVersions } from './kv2.ts'
import type { VaultRequester } from './requester.ts'

/**
 * Returns the keys of the latest version, with every value replaced by null. Returns undefined if the secret is missing
 * or deleted.
 */
export async function readSubkeys(
  client: VaultRequester,
  mount: string,
  path: string,
  signal?: AbortSignal,
): Promise<JsonRecord | undefined> {
  const reply = await requestVault(client, 'GET', inMount(mount, 'subkeys', path), { signal })
  return reply.status === 404 ? undefined : reply.body.at('data').at('subkeys').record()
}

/**
 * Writes a new version by applying a JSON merge patch, in which null removes a key. Returns undefined if the secret is
 * deleted. Throws 'vault-cas-mismatch' if the current version differs from `cas`.
 */
export async function patchSecret(
  client: VaultRequester,
  mount: string,
  path: string,
  patch: SecretData,
  cas: number,
): Promise<KvWritten | undefined> {
  const body = patch.map((data): Json => ({ data, options: { cas } }))
  const reply = await requestVault(client, 'PATCH', inMount(mount, 'data', path), { body, retry: false })
  return reply.status === 404 ? undefined : decodeWritten(reply.body.at('data'))
}

/**
 * Returns the versions of all secrets under a folder, keyed by full path, using one request per folder. Supported by
 * OpenBao and the embedded server, but not by HashiCorp Vault.
 */
export async function listSecretVersions(
  client: VaultRequester,
  mount: string,
  folder: string,
  signal?: AbortSignal,
): Promise<Map<string, SecretVersions>> {
  const found = new Map<string, SecretVersions>()
  const folders = [folder]
  for (const one of folders) {
    const reply = await requestVault(client, 'LIST', inMount(mount, 'detailed-metadata', one), { signal })
    if (reply.status === 404) continue
    const data = reply.body.at('data')
    for (const key of data.at('keys').strings()) {
      if (key.endsWith('/')) folders.push(`${one}/${key.slice(0, -1)}`)
      else found.set(`${one}/${key}`, decodeVersions(data.at('key_info').at(key)))
    }
  }
  return found
}
