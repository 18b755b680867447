/** What a token can do with secrets of KV version 2 without reading their values: list them, name their fields, replace some. */
import type { Json } from '../base/sensitive/index.ts'
import { ask } from './ask.ts'
import type { JsonRecord } from './decode.ts'
import type { KvWritten, SecretData } from './kv-mount.ts'
import { decodeVersions, decodeWritten, inMount, type SecretVersions } from './kv2.ts'
import type { VaultRequester } from './requester.ts'

/** The data of the newest version with null for each value. Undefined when there is none, or it is deleted. */
export async function readSubkeys(
  client: VaultRequester,
  mount: string,
  path: string,
  signal?: AbortSignal,
): Promise<JsonRecord | undefined> {
  const reply = await ask(client, 'GET', inMount(mount, 'subkeys', path), { signal })
  return reply.status === 404 ? undefined : reply.body.at('data').at('subkeys').record()
}

/**
 * Writes the version after `cas` from a JSON merge patch, in which null removes a key. Returns undefined when the secret
 * is deleted. Throws 'vault-cas-mismatch' when it is at another version.
 */
export async function patchSecret(
  client: VaultRequester,
  mount: string,
  path: string,
  patch: SecretData,
  cas: number,
): Promise<KvWritten | undefined> {
  const body = patch.map((data): Json => ({ data, options: { cas } }))
  const reply = await ask(client, 'PATCH', inMount(mount, 'data', path), { body, retry: false })
  return reply.status === 404 ? undefined : decodeWritten(reply.body.at('data'))
}

/**
 * The versions of all secrets below a folder by their whole paths, with one request a folder. OpenBao and the embedded
 * server have this; HashiCorp Vault refuses it.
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
    const reply = await ask(client, 'LIST', inMount(mount, 'detailed-metadata', one), { signal })
    if (reply.status === 404) continue
    const data = reply.body.at('data')
    for (const key of data.at('keys').strings()) {
      if (key.endsWith('/')) folders.push(`${one}/${key.slice(0, -1)}`)
      else found.set(`${one}/${key}`, decodeVersions(data.at('key_info').at(key)))
    }
  }
  return found
}
