/**
 * Installs a snapshot on running nodes (a scratch server or a new cluster) and waits until they serve it.
 *
 * Invariants:
 * - Nodes with auto-unseal first verify the snapshot with their own seal key. If they installed a snapshot sealed with
 *   another key, they could never unseal again.
 * - Restored nodes count as serving only after one of them has become the leader. A snapshot records which node was the
 *   leader when it was taken. Until the restored nodes hold their own election, they forward requests to that node,
 *   which may be in production.
 */
import type { Sensitive } from '../../base/sensitive/index.ts'
import {
  type InitialKeys,
  initialize,
  restoreSnapshot,
  type TokenProvider,
  type VaultClient,
  VaultError,
} from '../../vault/index.ts'
import { type FoundCluster, readNodeStates, type NodeState, openNode } from '../../core/cluster/nodes.ts'
import { putIntoService } from '../cluster/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import type { Fetched } from './find.ts'
import { wrongShares } from './keys.ts'
import { SEAL_CHECK_PASSED } from '../../core/backups/raft-snapshot.ts'
import { waitUntil } from '../../base/system/wait-until.ts'
import { isLoginExpired } from '../../core/runtime/session-tokens.ts'
import { withClient } from '../../vault/with-client.ts'
import { BackupError } from '../../core/backups/errors.ts'
import { stateWrittenAt } from '../../core/backups/state.ts'
import type { Backup } from '../../core/backups/stored.ts'
import type { Endpoint } from '../../core/runtime/endpoint.ts'
import type { OperationOptions } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'

type Shares = readonly Sensitive<string>[]

interface Installable extends Fetched {
  /**
   * A copy of the snapshot that only tests the nodes' seal key (see `copyForSealCheck`). Set if Plenum edited the
   * snapshot and the nodes use auto-unseal.
   */
  readonly sealCheck?: Buffer | undefined
}

/** An election takes up to 16 seconds. */
const ELECTION_MS = 20_000
const WAIT_MS = 120_000

/** Describes a server that this command started as a cluster of one node. */
export function singleNode(hub: OpenHub & OperationOptions, endpoint: Endpoint): FoundCluster {
  const { observer, signal } = hub
  const addresses = [endpoint.address]
  return {
    hub,
    endpoint,
    addresses,
    hasAllNodes: true,
    described: undefined,
    keys: '',
    waitMs: WAIT_MS,
    observer,
    signal,
  }
}

/**
 * Initialises the nodes, because only initialised nodes accept a snapshot. Uses the backup's share count and threshold,
 * because the nodes keep the values set here until they restart, even after a restore.
 */
export function initialiseFor(cluster: FoundCluster, { seal }: Backup): Promise<InitialKeys> {
  const split = { shares: seal.shares || 1, threshold: seal.threshold || 1, recovery: seal.type !== 'shamir' }
  return withClient(openNode(cluster, cluster.addresses[0] ?? ''), (client) => initialize(client, split))
}

/**
 * Uploads the snapshot and waits until it is applied.
 *
 * The snapshot replaces all tokens, so Plenum normally knows that it is applied when the current token stops working.
 * But that token may be in the snapshot too. So Plenum also watches for a change in the timestamp of its backup status
 * in Vault. `markedAt` is that timestamp before the upload.
 */
export async function install(
  cluster: FoundCluster,
  { backup, snapshot, sealCheck }: Installable,
  tokens: TokenProvider,
  markedAt = 0,
): Promise<void> {
  const active = (await readNodeStates(cluster)).find(({ state }) => state === 'active')
  await withClient(openNode(cluster, active?.address ?? cluster.endpoint.address, tokens), async (client) => {
    try {
      if (sealCheck !== undefined) await checkSeal(client, backup, sealCheck)
      await restoreSnapshot(client, snapshot, backup.seal.type === 'shamir' || sealCheck !== undefined)
    } catch (error) {
      if (!(error instanceof VaultError && /could not verify hash|sealed hashes/.test(error.errors.join()))) throw error
      throw new BackupError('backup-foreign', `backup ${backup.name} was not sealed with this server's seal key`, error)
    }
    if (!(await waitUntil(cluster, () => hasAppliedSnapshot(cluster, client, markedAt))))
      throw new BackupError('backup-not-opened', `${client.address} accepted ${backup.name} but has not restored it`)
  })
}

async function checkSeal(client: VaultClient, { name }: Backup, sealCheck: Buffer): Promise<void> {
  try {
    await restoreSnapshot(client, sealCheck, false)
  } catch (error) {
    const errors = error instanceof VaultError ? error.errors.join() : ''
    if (errors.includes(SEAL_CHECK_PASSED)) return
    if (!errors.includes('hash check failed')) throw error
  }
  throw new BackupError('backup-damaged', `the snapshot in ${name} does not match its sealed checksums`)
}

/**
 * Checks whether the node has dropped its old data. Vault responds to a restore request before it applies the snapshot.
 */
async function hasAppliedSnapshot({ hub }: FoundCluster, client: VaultClient, markedAt: number): Promise<boolean> {
  try {
    const writtenAt = await stateWrittenAt(client, hub.hub)
    return markedAt !== 0 && writtenAt !== markedAt
  } catch (error) {
    if (isLoginExpired(error)) return true
    if (!(error instanceof VaultError) || error.code === 'vault-unreachable') throw error
    return (
      error.code === 'vault-denied' ||
      error.code === 'vault-sealed' ||
      (error.status === 400 && error.path.endsWith('/login'))
    )
  }
}

export async function serveInstalled(cluster: FoundCluster, backup: Backup, shares: Shares): Promise<void> {
  const hasArrived = async () =>
    (await readNodeStates(cluster)).every(({ state, seal }) => state === 'sealed' || seal?.clusterId === backup.origin)
  await waitUntil(cluster, hasArrived)
  try {
    await putIntoService(cluster, async () => shares)
  } catch (error) {
    throw isWrongShares(error) ? wrongShares(backup) : error
  }
  if (!(await hasArrived()))
    throw new BackupError('backup-not-opened', `not all nodes are serving the data restored from ${backup.name}`)
  await awaitOwnLeader(cluster, backup)
}

/**
 * Waits until the restored nodes elect a leader. If Plenum knows only some of the nodes, the leader may not be among
 * them. In that case, the wait is limited to the length of an election.
 */
async function awaitOwnLeader(cluster: FoundCluster, { name }: Backup): Promise<void> {
  const waitMs = cluster.hasAllNodes ? cluster.waitMs : Math.min(cluster.waitMs, ELECTION_MS)
  const nodes = await waitUntil({ ...cluster, waitMs }, () => readNodeStates(cluster), haveOwnLeader)
  if (cluster.hasAllNodes && !haveOwnLeader(nodes))
    throw new BackupError('backup-not-opened', `the nodes have not elected a leader since ${name} was restored`)
}

function haveOwnLeader(nodes: readonly NodeState[]): boolean {
  const active = nodes.find(({ state }) => state === 'active')
  return active !== undefined && nodes.every(({ leader }) => leader === active.leader)
}

export function isWrongShares(error: unknown): boolean {
  return error instanceof CommandError && error.code === 'unseal-shares'
}
