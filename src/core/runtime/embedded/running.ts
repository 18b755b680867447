/**
 * Checks whether a hub's embedded server is running. A live pid is not enough, because pids are reused. The server must
 * also respond at its address and report the expected store ID.
 */
import { noToken, VaultClient, VaultError } from '../../../vault/index.ts'
import type { RunFolder } from '../run-folder.ts'
import { type RunningServer, readServerFile } from './server-file.ts'
import { withClient } from '../../../vault/with-client.ts'

/**
 * The timeout is generous, because a server on a busy machine may take seconds to respond. If nothing is listening, the
 * connection fails immediately.
 */
const TIMEOUT_MS = 15_000

/** Returns the running server, or undefined if there is none. A stale `server.json` from a crash is ignored. */
export async function findRunning(folder: RunFolder): Promise<RunningServer | undefined> {
  const server = readServerFile(folder)
  return server !== undefined && (await servesStore(server)) ? server : undefined
}

async function servesStore({ address, storeId }: RunningServer): Promise<boolean> {
  const client = new VaultClient({ address, tokens: noToken, timeoutMs: TIMEOUT_MS, maxRetries: 0 })
  try {
    const { body } = await withClient(client, () => client.request('GET', 'sys/seal-status'))
    return typeof body === 'object' && body !== null && 'cluster_id' in body && body['cluster_id'] === storeId
  } catch (error) {
    if (error instanceof VaultError) return false
    throw error
  }
}
