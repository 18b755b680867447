/**
 * Finds out whether the embedded server of a hub runs. A pid alone proves nothing, because the system uses numbers
 * again, so the server must also answer at its address and say that it serves this store.
 */
import { noToken, VaultClient, VaultError } from '../../vault/index.ts'
import type { RunFolder } from './run-folder.ts'
import { type RunningServer, readMovedServer, readServerFile } from './server-file.ts'
import { withClient } from '../../vault/with-client.ts'

/**
 * Long, because a server on a busy machine may need seconds to answer. If nothing listens, the connection fails at
 * once.
 */
const TIMEOUT_MS = 15_000

/** `undefined` if nothing runs, also if a crash left `server.json` behind. */
export async function findRunning(folder: RunFolder): Promise<RunningServer | undefined> {
  const server = readServerFile(folder)
  return server !== undefined && (await servesStore(server)) ? server : undefined
}

/** A server that still runs although its folder has been moved or renamed. */
export async function findMoved(folder: RunFolder): Promise<RunningServer | undefined> {
  const server = readMovedServer(folder)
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
