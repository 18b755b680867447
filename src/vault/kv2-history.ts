/** Helpers for copying the history of a KV v2 secret: its versions and its retention settings. */
import { requestVault } from './typed-request.ts'
import { type SecretSettings, settingsBody } from './kv2-settings.ts'
import { inMount, readSecret, type SecretRead, type SecretVersion } from './kv2.ts'
import type { VaultRequester } from './requester.ts'

type FoundSecret = Extract<SecretRead, { kind: 'found' }>

/**
 * Reads the specified versions, preserving numbers exactly. `gone` lists the versions that are deleted or destroyed.
 */
export async function readVersions(
  client: VaultRequester,
  mount: string,
  path: string,
  versions: readonly SecretVersion[],
  signal?: AbortSignal,
): Promise<{ readonly found: readonly FoundSecret[]; readonly gone: readonly number[] }> {
  const found: FoundSecret[] = []
  const gone: number[] = []
  for (const { version, destroyed } of versions) {
    // Read the version to find out whether it is deleted. The deletion time alone is not enough: a deletion can be
    // scheduled for the future, and Vault's clock may differ from ours.
    const read = destroyed ? undefined : await readSecret(client, mount, path, { version, exactNumbers: true, signal })
    if (read?.kind === 'found') found.push(read)
    else gone.push(version)
  }
  return { found, gone }
}

/** Updates the specified settings and leaves the others unchanged. */
export async function writeSecretSettings(
  client: VaultRequester,
  mount: string,
  path: string,
  settings: SecretSettings,
): Promise<void> {
  await requestVault(client, 'POST', inMount(mount, 'metadata', path), { body: settingsBody(settings) })
}

export function stateOf({ destroyed, deletedAt, isScheduled }: SecretVersion): 'kept' | 'deleted' | 'destroyed' {
  if (destroyed) return 'destroyed'
  // Allow for clock skew. An explicit deletion takes effect immediately, but its timestamp can appear to be in the
  // future if Vault's clock is ahead of ours.
  const skew = isScheduled === true ? 0 : 60_000
  return deletedAt !== undefined && deletedAt <= Date.now() + skew ? 'deleted' : 'kept'
}
