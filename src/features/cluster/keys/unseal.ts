/**
 * Brings every node of an initialised cluster into service: joins the empty nodes and submits key shares to the sealed
 * ones. It acts on the nodes' current state, so it also finishes an interrupted `init`.
 */
import type { Identities } from '../../../base/encryption/index.ts'
import type { Sensitive } from '../../../base/sensitive/index.ts'
import { joinRaft, unseal, type VaultClient, VaultError } from '../../../vault/index.ts'
import { CommandError, throwIfProblems } from '../../../base/findings/failure.ts'
import { plural } from '../../../base/text/plural.ts'
import { warn } from '../../../core/runtime/observer.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { openKeyFiles } from './key-files.ts'
import {
  type NodesOptions,
  findOwnCluster,
  type FoundCluster,
  hasBadCertificate,
  readNodeStates,
  type NodeState,
  openNode,
  problemsOfNodes,
  watchNodes,
} from '../../../core/cluster/nodes.ts'
import { withClient } from '../../../vault/with-client.ts'
import { plenum } from '../../../base/findings/command-line.ts'

/** Supplies key shares. Called at most once, with the number of shares that are still needed. */
type ShareProvider = (needed: number) => Promise<readonly Sensitive<string>[]>

export interface ShareOptions extends NodesOptions {
  /** Either the private keys that decrypt the shares in the key folder, or a function that supplies the shares. */
  readonly shares: ShareProvider | Identities
}

export interface Unsealed {
  /** The nodes that were not in service before. */
  readonly unsealed: readonly string[]
  readonly leader: string | undefined
}

/**
 * How long a node may try to join the cluster by itself before Plenum tells it which node to join. A node with
 * `retry_join` tries every two seconds.
 */
const OWN_JOIN_MS = 5000

/** Unseals as many nodes as possible. @throws {ProblemsError} listing each node that is still not serving */
export async function unsealCluster(hub: OpenHub, options: ShareOptions): Promise<Unsealed> {
  const cluster = await findOwnCluster(hub, options)
  return putIntoService(cluster, sharesFrom(cluster, options))
}

/**
 * Returns the changes that `unsealCluster` would make. The shares are read but not submitted, so wrong shares are not
 * detected.
 * @throws {ProblemsError} if a node is not serving and this command cannot fix that
 */
export async function previewUnseal(hub: OpenHub, options: ShareOptions): Promise<string[]> {
  const cluster = await findOwnCluster(hub, options)
  const isFixable = (node: NodeState, all: readonly NodeState[]): boolean =>
    sharesLacking(node) > 0 || (node.state === 'uninitialised' && all.some(({ seal }) => seal?.initialized === true))
  const nodes = await watchNodes(
    cluster,
    () => readNodeStates(cluster),
    (seen) => isSettled(seen) || seen.some((node) => hasBadCertificate(node) || isFixable(node, seen)),
  )
  const fixable = nodes.filter((node) => isFixable(node, nodes))
  const needed = Math.max(...nodes.map(sharesLacking))
  const { length: count } = needed > 0 ? await sharesFrom(cluster, options)(needed) : []
  if (fixable.length === 0 || (needed > 0 && count === 0)) throwIfProblems(problemsOfNodes(nodes))
  for (const { message, hint, code } of problemsOfNodes(nodes.filter(({ state }) => state === 'unreachable')))
    warn(cluster.observer, message, hint, code)
  return fixable.map((node) =>
    node.state === 'uninitialised'
      ? `join ${node.address} to the cluster and unseal it`
      : `submit ${plural(count, 'key share')} to ${node.address}, which needs ${sharesLacking(node)} more to unseal`,
  )
}

/** Checks whether waiting is pointless, because all nodes are serving or none is initialised. */
function isSettled(nodes: readonly NodeState[]): boolean {
  return nodes.every(({ state }) => state === 'uninitialised') || problemsOfNodes(nodes).length === 0
}

export function sharesFrom({ keys }: FoundCluster, { shares }: ShareOptions): ShareProvider {
  return typeof shares === 'function' ? shares : () => openKeyFiles(keys, 'share', shares)
}

export async function putIntoService(cluster: FoundCluster, giveShares: ShareProvider): Promise<Unsealed> {
  const before = await readNodeStates(cluster)
  const given = new Set<string>()
  const joinRequested = new Set<string>()
  let ledSince: number | undefined
  // Prompt before the wait starts, so that the time spent entering shares does not count towards the timeout.
  const needed = Math.max(...before.map(sharesLacking))
  let shares = needed > 0 ? await giveShares(needed) : undefined

  async function advance(): Promise<NodeState[]> {
    const nodes = await readNodeStates(cluster)
    const leader = leaderOf(nodes)
    if (leader !== undefined) ledSince ??= Date.now()
    const isLate = ledSince !== undefined && Date.now() - ledSince > OWN_JOIN_MS
    const steps = given.size
    for (const node of nodes) {
      const { address, state } = node
      if (state === 'unreachable') given.delete(address)
      if (state === 'uninitialised' && leader !== undefined && isLate && !joinRequested.has(address)) {
        joinRequested.add(address)
        await tryAt(cluster, address, (client) =>
          joinRaft(client, leader, cluster.endpoint.connection.caCert, cluster.signal),
        )
      }
      if (sharesLacking(node) === 0 || given.has(address)) continue
      const all = (shares ??= await giveShares(sharesLacking(node)))
      given.add(address)
      await tryAt(cluster, address, (client) => submitShares(client, all, cluster.signal))
    }
    return given.size === steps ? nodes : readNodeStates(cluster)
  }

  const isStuck = (node: NodeState): boolean =>
    hasBadCertificate(node) || (given.has(node.address) && (node.seal?.progress ?? 0) > 0)
  const nodes = await watchNodes(cluster, advance, (seen) => {
    if (isSettled(seen)) return true
    return seen.some(isStuck) || shares?.length === 0
  })
  throwIfProblems(problemsOfNodes(nodes))
  return {
    unsealed: before.filter(({ seal }) => seal?.sealed !== false).map(({ address }) => address),
    leader: leaderOf(nodes),
  }
}

function leaderOf(nodes: readonly NodeState[]): string | undefined {
  return (nodes.find(({ state }) => state === 'active') ?? nodes.find(({ leader }) => leader !== undefined))?.leader
}

function sharesLacking({ state, seal }: NodeState): number {
  return state === 'sealed' && seal?.type === 'shamir' ? seal.threshold - seal.progress : 0
}

/**
 * Runs `work` on one node. An error from Vault is reported as a warning, so that the other nodes are still unsealed.
 * The final state check reports the node if it is still not serving.
 */
async function tryAt(
  cluster: FoundCluster,
  address: string,
  work: (client: VaultClient) => Promise<void>,
): Promise<void> {
  try {
    await withClient(openNode(cluster, address), work)
  } catch (error) {
    if (!(error instanceof VaultError)) throw error
    warn(cluster.observer, `${address}: ${error.message}`, undefined, error.code)
  }
}

/**
 * Submits shares until the node's unseal progress resets to 0. The sealed flag cannot show when to stop, because a
 * joining node still reports "sealed" after the last share.
 */
export async function submitShares(
  client: VaultClient,
  shares: readonly Sensitive<string>[],
  signal: AbortSignal,
): Promise<void> {
  for (const share of shares) if ((await unseal(client, share, signal).catch(explainWrongShares)).progress === 0) return
}

export function isRejectedShare(error: unknown): error is VaultError {
  const wrong = /invalid key|must be a valid|authentication failed|failed to compute|verif|does not match|decrypt/
  return error instanceof VaultError && wrong.test(error.errors.join())
}

export function explainWrongShares(cause: unknown): never {
  if (!isRejectedShare(cause)) throw cause
  throw new CommandError(
    'unseal-shares',
    `${cause.address} rejected the key shares: at least one does not belong to this cluster`,
    {
      hint: `all holders must submit their shares again. After restoring a backup from before a rekey, unseal with the shares of that time (--keys), then run ${plenum('cluster rekey')}`,
      cause,
    },
  )
}
