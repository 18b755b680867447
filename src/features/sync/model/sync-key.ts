/**
 * The key for sync's digests: 32 random bytes, stored as a dedicated secret in Vault. All instances share the key so
 * that they can compare each other's digests.
 */
import { type FingerprintKey, sensitive } from '../../../base/sensitive/index.ts'
import { readSecret, type VaultClient, VaultError, writeSecret } from '../../../vault/index.ts'

/** Thrown if the secret at the key's path is not a valid sync key, or was deleted. */
export class SyncKeyError extends Error {
  override readonly name = 'SyncKeyError'
  readonly code = 'sync-key'
  readonly hint =
    "restore the key's first version with `vault kv undelete` or `vault kv rollback`. Alternatively, delete the key permanently; sync then creates a new key and compares all entries again"
}

export interface SyncKeyLocation {
  readonly client: VaultClient
  readonly mount: string
  /** The key's path, relative to the mount. */
  readonly path: string
  readonly randomBytes: (size: number) => Buffer
  readonly signal?: AbortSignal
}

/**
 * Reads the key, creating it if it does not exist. In a dry run, returns undefined instead of creating it.
 * @throws {VaultError | SyncKeyError}
 */
export async function syncKey(place: SyncKeyLocation, isDryRun: boolean): Promise<FingerprintKey | undefined> {
  const { client, mount, path, randomBytes, signal } = place
  const present = await readKey(place)
  if (present !== undefined || isDryRun) return present
  const made = sensitive({ key: randomBytes(32).toString('base64') })
  let denied: VaultError | undefined
  try {
    await writeSecret(client, mount, path, made, 0, signal)
  } catch (error) {
    if (!(error instanceof VaultError)) throw error
    // Another instance may have created the key first. Vault then treats this write as an update and denies it, because
    // sync's role may not update the key.
    if (error.code === 'vault-denied') denied = error
    else if (error.code !== 'vault-cas-mismatch') throw error
  }
  const key = await readKey(place)
  if (key === undefined) throw denied ?? new SyncKeyError(`wrote the sync key to ${path}, but cannot read it back`)
  return key
}

async function readKey({ client, mount, path, signal }: SyncKeyLocation): Promise<FingerprintKey | undefined> {
  const read = await readSecret(client, mount, path, { signal })
  if (read.kind === 'absent') return undefined
  const key = read.kind === 'found' ? read.data.reveal()['key'] : undefined
  const bytes = typeof key === 'string' ? Buffer.from(key, 'base64') : undefined
  if (bytes?.length !== 32) throw new SyncKeyError(`the sync key at ${path} is invalid or was deleted`)
  return sensitive(bytes)
}
