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

export interface ListVersionsOptions {
  /** The number of names per request. The default keeps a response below the client's size limit. */
  readonly pageSize?: number
  /** Called with the number of names in each response. */
  readonly onPage?: ((names: number) => void) | undefined
}

/**
 * Returns the versions of all secrets under a folder, keyed by full path, using one request per page of a folder.
 * Supported by OpenBao and the embedded server, but not by HashiCorp Vault.
 */
export async function listSecretVersions(
  client: VaultRequester,
  mount: string,
  folder: string,
  signal?: AbortSignal,
  { pageSize = 5000, onPage }: ListVersionsOptions = {},
): Promise<Map<string, SecretVersions>> {
  const found = new Map<string, SecretVersions>()
  const pages = [{ path: folder, after: '' }]
  for (const { path, after } of pages) {
    const query = { limit: String(pageSize), ...(after !== '' && { after }) }
    const reply = await requestVault(client, 'LIST', inMount(mount, 'detailed-metadata', path), { query, signal })
    if (reply.status === 404) continue
    const data = reply.body.at('data')
    const keys = data.at('keys').strings()
    for (const key of keys) {
      if (key.endsWith('/')) pages.push({ path: `${path}/${key.slice(0, -1)}`, after: '' })
      else found.set(`${path}/${key}`, decodeVersions(data.at('key_info').at(key)))
    }
    onPage?.(keys.length)
    const last = keys.at(-1) ?? after
    if (keys.length < pageSize) continue
    if (last === after) data.at('keys').refuse('the next page of names')
    pages.push({ path, after: last })
  }
  return found
}
