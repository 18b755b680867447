/** Queries the state of the environment's Vault, for commands that must also work while Vault is down. */
import { existsSync } from 'node:fs'
import { CommandError } from '../../base/findings/failure.ts'
import { BackupError, reasonOf } from '../../core/backups/errors.ts'
import { type BackupState, readBackupState } from '../../core/backups/state.ts'
import { endpointOf } from '../../core/runtime/endpoint.ts'
import type { OperationOptions } from '../../core/runtime/observer.ts'
import { commandLineFor, type OpenHub } from '../../core/runtime/open-hub.ts'
import { requireStoreConsent } from '../../core/runtime/store-location.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import { sealStatus } from '../../vault/index.ts'
import { withClient } from '../../vault/with-client.ts'
import { openNode } from '../../core/cluster/nodes.ts'

/** The result of a query. If the query failed, `unknown` contains the reason. */
export type VaultQueryResult<T> = { readonly value: T } | { readonly value?: undefined; readonly unknown: string }

const TIMEOUT_MS = 5000

export function isEmbedded({ target, env }: OpenHub): boolean {
  return target.kind === 'embedded' && !env.get('VAULT_ADDR')
}

/**
 * Fails if the embedded store does not exist. Without this check, the command would create an empty store, and a later
 * restore would refuse to replace that store.
 * @throws {CommandError}
 */
export function requireExistingStore(hub: OpenHub): void {
  if (!isEmbedded(hub) || existsSync(hub.run.vault)) return
  requireStoreConsent(hub)
  throw new CommandError('backup-unknown', `environment ${hub.environment} has no embedded store on this machine`, {
    hint: `restore the whole backup first: \`${commandLineFor('backup restore', hub)}\`, without --entry`,
  })
}

/** Returns the ID of this store or cluster, without logging in. Backups save this ID as their `origin`. */
export function readOrigin(hub: OpenHub, { observer, signal }: OperationOptions): Promise<VaultQueryResult<string>> {
  return queryVault(signal, async () => {
    if (isEmbedded(hub) && !existsSync(hub.run.vault)) return { unknown: 'the store does not exist' }
    const id = isEmbedded(hub)
      ? await withVault({ hub, observer, readOnly: true, work: async ({ storeId }) => storeId })
      : await clusterIdOf(hub, signal)
    return id === undefined ? { unknown: 'Vault is sealed or not initialised' } : { value: id }
  })
}

export function readRecordOfBackups(
  hub: OpenHub,
  { observer, signal }: OperationOptions,
): Promise<VaultQueryResult<BackupState>> {
  return queryVault(signal, async () => ({
    value: await withVault({
      hub,
      observer,
      as: 'backup',
      readOnly: true,
      work: (_, client) => readBackupState(client, hub.hub, AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)])),
    }),
  }))
}

/** Returns the cluster's ID, which any unsealed node can report. */
async function clusterIdOf(hub: OpenHub, signal: AbortSignal): Promise<string | undefined> {
  const endpoint = await endpointOf(hub)
  const answers = await Promise.allSettled(
    [endpoint.address, ...(endpoint.connection.otherAddresses ?? [])].map((address) =>
      withClient(openNode({ endpoint }, address, undefined, TIMEOUT_MS), (client) => sealStatus(client, signal)),
    ),
  )
  const seals = answers.flatMap((one) => (one.status === 'fulfilled' ? one.value : []))
  if (seals.length === 0 && answers[0]?.status === 'rejected') throw answers[0].reason
  const ids = new Set(seals.flatMap(({ clusterId }) => clusterId ?? []))
  if (ids.size > 1) throw new BackupError('cluster-leader', 'the nodes belong to different clusters')
  return [...ids][0]
}

async function queryVault<T>(
  signal: AbortSignal,
  query: () => Promise<VaultQueryResult<T>>,
): Promise<VaultQueryResult<T>> {
  try {
    return await query()
  } catch (error) {
    signal.throwIfAborted()
    return { unknown: reasonOf(error) }
  }
}
