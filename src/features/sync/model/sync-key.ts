/**
 * The key with which sync makes its digests: 32 random bytes, which Vault keeps as a secret of sync's own. All
 * instances use the same key; otherwise none could compare its digests with those that another recorded.
 */
import { type FingerprintKey, sensitive } from '../../../base/sensitive/index.ts'
import { readSecret, type VaultClient, VaultError, writeSecret } from '../../../vault/index.ts'

/** The secret at the key's path is not a key of sync, or was deleted. */
export class SyncKeyError extends Error {
  override readonly name = 'SyncKeyError'
  readonly code = 'sync-key'
  readonly hint =
    'restore its first version with `vault kv undelete` or `vault kv rollback`; or delete it for good: then everything is compared again'
}

export interface SyncKeyPlace {
  readonly client: VaultClient
  readonly mount: string
  /** Below the mount. */
  readonly path: string
  readonly randomBytes: (size: number) => Buffer
  readonly signal?: AbortSignal
}

/**
 * Reads the key, and makes it when there is none; a dry run then gets undefined.
 * @throws {VaultError | SyncKeyError}
 */
export async function syncKey(place: SyncKeyPlace, isDryRun: boolean): Promise<FingerprintKey | undefined> {
  const { client, mount, path, randomBytes, signal } = place
  const present = await readKey(place)
  if (present !== undefined || isDryRun) return present
  const made = sensitive({ key: randomBytes(32).toString('base64') })
  let denied: VaultError | undefined
  try {
    await writeSecret(client, mount, path, made, 0, signal)
  } catch (error) {
    if (!(error instanceof VaultError)) throw error
    // Another instance may have made the key first. Then this write would be an update, which sync's role may not make.
    if (error.code === 'vault-denied') denied = error
    else if (error.code !== 'vault-cas-mismatch') throw error
  }
  const key = await readKey(place)
  if (key === undefined) throw denied ?? new SyncKeyError(`${path} was written and cannot be read`)
  return key
}

async function readKey({ client, mount, path, signal }: SyncKeyPlace): Promise<FingerprintKey | undefined> {
  const read = await readSecret(client, mount, path, { signal })
  if (read.kind === 'absent') return undefined
  const key = read.kind === 'found' ? read.data.reveal()['key'] : undefined
  const bytes = typeof key === 'string' ? Buffer.from(key, 'base64') : undefined
  if (bytes?.length !== 32) throw new SyncKeyError(`${path} has no valid key for sync, or was deleted`)
  return sensitive(bytes)
}
