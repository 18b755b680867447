/** What it takes to carry the history of a KV version 2 secret elsewhere: its versions, and the settings that keep them. */
import { ask } from './ask.ts'
import { type SecretSettings, settingsBody } from './kv2-settings.ts'
import { inMount, readSecret, type SecretRead, type SecretVersion } from './kv2.ts'
import type { VaultRequester } from './requester.ts'

type FoundSecret = Extract<SecretRead, { kind: 'found' }>

/** Reads these versions, with their numbers as they are written. `gone` are those that are deleted or destroyed. */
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
    // The time of a deletion may be in the future. Vault's clock decides, so only a read shows whether it is deleted.
    const read = destroyed ? undefined : await readSecret(client, mount, path, { version, exactNumbers: true, signal })
    if (read?.kind === 'found') found.push(read)
    else gone.push(version)
  }
  return { found, gone }
}

/** Changes the settings that are given, and keeps the others. */
export async function writeSecretSettings(
  client: VaultRequester,
  mount: string,
  path: string,
  settings: SecretSettings,
): Promise<void> {
  await ask(client, 'POST', inMount(mount, 'metadata', path), { body: settingsBody(settings) })
}

export function stateOf({ destroyed, deletedAt, isScheduled }: SecretVersion): 'kept' | 'deleted' | 'destroyed' {
  if (destroyed) return 'destroyed'
  // A request deletes at once, but by Vault's clock, which may be a little ahead of this one.
  const skew = isScheduled === true ? 0 : 60_000
  return deletedAt !== undefined && deletedAt <= Date.now() + skew ? 'deleted' : 'kept'
}
