/** Queries the state of the environment's Vault, for commands that must also work while Vault is down. */
import { existsSync } from 'node:fs'
import { CommandError } from '../../base/findings/failure.ts'
import { BackupError, reasonOf } from '../../core/backups/errors.ts'
import { type BackupState, readBackupState } from '../../core/backups/state.ts'
import { endpointOf } from '../../core/runtime/endpoint.ts'
import type { OperationOptions } from '../../core/runtime/observer.ts'
import { type OpenHub } from '../../core/runtime/open-hub.ts'
import { requireStoreConsent } from '../../core/runtime/store-location.ts'
import { checkServiceStore } from '../../core/runtime/service/problems.ts'
import { findServiceStore } from '../../core/runtime/service/store.ts'
import { usesEmbedded, usesService, type VaultWork, withVault, usesLocalVault } from '../../core/runtime/with-vault.ts'
import { sealStatus } from '../../vault/index.ts'
import { withClient } from '../../vault/with-client.ts'
import { openNode } from '../../core/cluster/nodes.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** The result of a query. If the query failed, `unknown` contains the reason. */
export type VaultQueryResult<T> = { readonly value: T } | { readonly value?: undefined; readonly unknown: string }

const TIMEOUT_MS = 5000

export function lacksLocalStore(hub: OpenHub): boolean {
  return usesService(hub) ? findServiceStore(hub) === undefined : usesEmbedded(hub) && !existsSync(hub.run.vault)
}

export function noLocalStore(hub: OpenHub, hint: string): CommandError {
  const store = usesService(hub) ? 'store' : 'embedded store'
  return new CommandError('backup-unknown', `environment ${hub.environment} has no ${store} on this machine`, { hint })
}

/**
 * Like `withVault`, but a stopped service stays stopped: `work` gets a temporary container, which Airflow's containers
 * cannot reach. It uses the machine login, because a user's token or session may be newer than a restored store.
 */
export async function withVaultAsIs<T>(options: VaultWork<T>): Promise<T> {
  const { hub, observer, signal } = options
  if (!usesService(hub) || lacksLocalStore(hub) || hub.visitor !== undefined) return withVault(options)
  const { withService } = await import('../../core/runtime/service/start.ts')
  return withService(hub, { observer, signal, readOnly: true }, (endpoint) =>
    withVault({ ...options, endpoint, as: 'backup', env: {} }),
  )
}

/**
 * Fails if the local store does not exist. Without this check, the command would create an empty store, and a later
 * restore would refuse to replace that store.
 * @throws {CommandError}
 */
export function requireExistingStore(hub: OpenHub): void {
  if (usesService(hub)) checkServiceStore(hub)
  if (!lacksLocalStore(hub)) return
  if (usesEmbedded(hub)) requireStoreConsent(hub)
  throw noLocalStore(
    hub,
    `restore the whole backup first: ${plenum('backup restore', hub.environment)}, without --entry`,
  )
}

/** Returns the ID of this store or cluster, without logging in. Backups save this ID as their `origin`. */
export function readOrigin(hub: OpenHub, { observer, signal }: OperationOptions): Promise<VaultQueryResult<string>> {
  return queryVault(signal, async () => {
    if (lacksLocalStore(hub)) return { unknown: 'the store does not exist' }
    const id = usesLocalVault(hub)
      ? await withVaultAsIs({
          hub,
          observer,
          signal,
          readOnly: true,
          work: async ({ kind, storeId }, client) =>
            kind === 'service' ? (await sealStatus(client, signal)).clusterId : storeId,
        })
      : await clusterIdOf(hub, signal)
    return id === undefined ? { unknown: 'Vault is sealed or not initialised' } : { value: id }
  })
}

export function readRecordOfBackups(
  hub: OpenHub,
  { observer, signal }: OperationOptions,
): Promise<VaultQueryResult<BackupState>> {
  return queryVault(signal, async () => ({
    value: await withVaultAsIs({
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
