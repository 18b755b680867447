/** Saves and restores snapshots of the whole encrypted store of a Raft cluster or of Plenum's embedded server. */
import type { VaultClient } from './client.ts'
import { VaultError } from './errors.ts'

const PATH = 'sys/storage/raft/snapshot'

/**
 * Downloads a snapshot. The caller must verify the archive: if the server fails during the download, the archive is
 * incomplete but the status is still 200.
 */
export async function saveSnapshot(client: VaultClient, signal?: AbortSignal): Promise<Buffer> {
  const { archive } = await client.request('GET', PATH, { archive: 'wanted', signal })
  if (archive !== undefined) return archive
  const { address } = client
  throw new VaultError('vault-unsupported', `${address} did not return a snapshot`, {
    method: 'GET',
    path: PATH,
    address,
  })
}

/**
 * Restores a snapshot, replacing all data. The restore takes effect a few seconds after the server responds. With
 * `force`, a snapshot sealed with different keys is also accepted.
 */
export async function restoreSnapshot(client: VaultClient, archive: Uint8Array, force: boolean): Promise<void> {
  await client.request('POST', force ? `${PATH}-force` : PATH, { archive, retry: false })
}
