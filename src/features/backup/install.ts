/**
 * Puts a snapshot into running nodes, be they a scratch server or a new cluster, and waits until they serve it.
 *
 * Invariants:
 * - Nodes that unseal themselves first check the snapshot with their own key. They would never unseal again after one
 *   that another key has sealed.
 * - Restored nodes count as serving only when one of them leads. A snapshot names the leader of its time, and until their
 *   own election they pass requests on to that one, which may be production.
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
import { type FoundCluster, readNodeStates, type NodeState, openNode, putIntoService } from '../cluster/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import type { Fetched } from './find.ts'
import { wrongShares } from './keys.ts'
import { SEAL_CHECK_PASSED } from './raft-snapshot.ts'
import { waitUntil } from '../../base/system/wait-until.ts'
import { isLoginExpired } from '../../core/runtime/session-tokens.ts'
import { withClient } from '../../vault/with-client.ts'
import { BackupError } from '../../core/backups/errors.ts'
import { stateWrittenAt } from '../../core/backups/state.ts'
import type { Backup } from '../../core/backups/stored.ts'

type Shares = readonly Sensitive<string>[]

interface Installable extends Fetched {
  /** From `copyForSealCheck`, if the snapshot is an edited copy and the seal is not Shamir. */
  readonly sealCheck?: Buffer | undefined
}

/** An election takes up to 16 seconds. */
const ELECTION_MS = 20_000

/** Only initialised nodes take a snapshot. Until they restart, they go on counting shares by the numbers given here. */
export function initialiseFor(cluster: FoundCluster, { seal }: Backup): Promise<InitialKeys> {
  const split = { shares: seal.shares || 1, threshold: seal.threshold || 1, recovery: seal.type !== 'shamir' }
  return withClient(openNode(cluster, cluster.addresses[0] ?? ''), (client) => initialize(client, split))
}

/** `markedAt` is the time of the present record of backups, for nodes whose token the snapshot may know as well. */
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
      throw new BackupError('backup-foreign', `${backup.name} was sealed with another key than this seal has`, error)
    }
    if (!(await waitUntil(cluster, () => hasLetGo(cluster, client, markedAt))))
      throw new BackupError('backup-not-opened', `${client.address} took ${backup.name}, and has not restored it`)
  })
}

async function checkSeal(client: VaultClient, { name }: Backup, sealCheck: Buffer): Promise<void> {
  try {
    await restoreSnapshot(client, sealCheck, false)
  } catch (error) {
    const said = error instanceof VaultError ? error.errors.join() : ''
    if (said.includes(SEAL_CHECK_PASSED)) return
    if (!said.includes('hash check failed')) throw error
  }
  throw new BackupError('backup-damaged', `the snapshot in ${name} does not match its sealed checksums`)
}

/** The answer to a restore comes before the restore itself. */
async function hasLetGo({ hub }: FoundCluster, client: VaultClient, markedAt: number): Promise<boolean> {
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
  if (!(await hasArrived())) throw new BackupError('backup-not-opened', `not every node serves ${backup.name}`)
  await awaitOwnLeader(cluster, backup)
}

/** Where some nodes may be unknown, the leader can be one of those. An election's time has to do then. */
async function awaitOwnLeader(cluster: FoundCluster, { name }: Backup): Promise<void> {
  const waitMs = cluster.hasAllNodes ? cluster.waitMs : Math.min(cluster.waitMs, ELECTION_MS)
  const nodes = await waitUntil({ ...cluster, waitMs }, () => readNodeStates(cluster), haveOwnLeader)
  if (cluster.hasAllNodes && !haveOwnLeader(nodes))
    throw new BackupError('backup-not-opened', `the nodes that took ${name} have elected no leader of their own`)
}

function haveOwnLeader(nodes: readonly NodeState[]): boolean {
  const active = nodes.find(({ state }) => state === 'active')
  return active !== undefined && nodes.every(({ leader }) => leader === active.leader)
}

export function isWrongShares(error: unknown): boolean {
  return error instanceof CommandError && error.code === 'unseal-shares'
}
