/** Saves and restores the whole encrypted store of a cluster on raft, or of Plenum's own server. */
import type { VaultClient } from './client.ts'
import { VaultError } from './errors.ts'

const PATH = 'sys/storage/raft/snapshot'

/** A server that fails halfway has sent its 200 already, so the caller has to check the archive. */
export async function saveSnapshot(client: VaultClient, signal?: AbortSignal): Promise<Buffer> {
  const { archive } = await client.request('GET', PATH, { archive: 'wanted', signal })
  if (archive !== undefined) return archive
  const { address } = client
  throw new VaultError('vault-unsupported', `${address} gives no snapshot`, { method: 'GET', path: PATH, address })
}

/** Replaces everything, some seconds after it has answered. `force` also takes a snapshot that other keys have sealed. */
export async function restoreSnapshot(client: VaultClient, archive: Uint8Array, force: boolean): Promise<void> {
  await client.request('POST', force ? `${PATH}-force` : PATH, { archive, retry: false })
}
