/** The temporary server that opens a snapshot of the compose service. */
import { ProblemsError } from '../../base/findings/failure.ts'
import { machineTokens } from '../../core/runtime/connect.ts'
import { endpointAt, openClient } from '../../core/runtime/endpoint.ts'
import type { OperationOptions } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { prepareEngine } from '../../core/runtime/service/docker.ts'
import type { VaultClient } from '../../vault/index.ts'
import { withClient } from '../../vault/with-client.ts'
import type { Fetched } from './find.ts'
import { serveInstalled, singleNode } from './install.ts'
import type { BackupKeys } from './keys.ts'
import { readRaftSnapshot } from '../../core/backups/raft-snapshot.ts'
import { withScratchContainer } from './scratch-container.ts'
import { notServed, restoreCopy } from './scratch-node.ts'
import { serviceKeyOf } from './service-key.ts'

export async function withScratchService<T>(
  hub: OpenHub & OperationOptions,
  fetched: Fetched,
  keys: BackupKeys,
  work: (client: VaultClient) => Promise<T>,
): Promise<T> {
  const { backup } = fetched
  const sealKey = serviceKeyOf(hub, fetched, keys)
  const snapshot = await readRaftSnapshot(fetched.snapshot, backup.name)
  return withScratchContainer(await prepareEngine(hub, hub), sealKey, async ({ address, socketPath, log }) => {
    const inside = await endpointAt(address, 'the temporary server', {})
    const endpoint = { ...inside, connection: { ...inside.connection, socketPath } }
    const scratch = singleNode(hub, endpoint)
    try {
      await restoreCopy(scratch, fetched, snapshot)
      await serveInstalled(scratch, backup, [])
    } catch (error) {
      throw error instanceof ProblemsError ? notServed(backup.name, log(), error) : error
    }
    return withClient(openClient(endpoint, machineTokens(sealKey)), work)
  })
}
