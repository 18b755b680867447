/**
 * Brings every node of an initialised cluster into service: joins the empty ones and gives shares to the sealed ones.
 * It decides by what the nodes say now, so it also finishes an `init` that was cut short.
 */
import type { Identities } from '../../../base/encryption/index.ts'
import type { Sensitive } from '../../../base/sensitive/index.ts'
import { joinRaft, unseal, type VaultClient, VaultError } from '../../../vault/index.ts'
import { CommandError } from '../../../base/findings/failure.ts'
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
  refuseAny,
  watchNodes,
} from './nodes.ts'
import { withClient } from '../../../vault/with-client.ts'

/** Called once at most, with the number of shares that are still needed. */
type GiveShares = (needed: number) => Promise<readonly Sensitive<string>[]>

export interface ShareOptions extends NodesOptions {
  /** Identities stand for the shares in the folder of keys that they open. */
  readonly shares: GiveShares | Identities
}

export interface Unsealed {
  /** The nodes that were not in service before. */
  readonly unsealed: readonly string[]
  readonly leader: string | undefined
}

/** A node with `retry_join` tries every two seconds. One that is still empty after this time is told where to join. */
const OWN_JOIN_MS = 5000

/** @throws {ProblemsError} with each node that does not serve in the end; the others do */
export async function unsealCluster(hub: OpenHub, options: ShareOptions): Promise<Unsealed> {
  const cluster = await findOwnCluster(hub, options)
  return putIntoService(cluster, sharesFrom(cluster, options))
}

export function sharesFrom({ keys }: FoundCluster, { shares }: ShareOptions): GiveShares {
  return typeof shares === 'function' ? shares : () => openKeyFiles(keys, 'share', shares)
}

export async function putIntoService(cluster: FoundCluster, giveShares: GiveShares): Promise<Unsealed> {
  const before = await readNodeStates(cluster)
  const given = new Set<string>()
  const told = new Set<string>()
  let ledSince: number | undefined
  // People take their time, which must not count as waiting for nodes.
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
      if (state === 'uninitialised' && leader !== undefined && isLate && !told.has(address)) {
        told.add(address)
        await tryAt(cluster, address, (client) =>
          joinRaft(client, leader, cluster.endpoint.connection.caCert, cluster.signal),
        )
      }
      if (sharesLacking(node) === 0 || given.has(address)) continue
      const all = (shares ??= await giveShares(sharesLacking(node)))
      given.add(address)
      await tryAt(cluster, address, (client) => give(client, all, cluster.signal))
    }
    return given.size === steps ? nodes : readNodeStates(cluster)
  }

  const isStuck = (node: NodeState): boolean =>
    hasBadCertificate(node) || (given.has(node.address) && (node.seal?.progress ?? 0) > 0)
  const nodes = await watchNodes(cluster, advance, (seen) => {
    if (seen.every(({ state }) => state === 'uninitialised') || problemsOfNodes(seen).length === 0) return true
    return seen.some(isStuck) || shares?.length === 0
  })
  refuseAny(problemsOfNodes(nodes))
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

/** One node's failure must not leave the others sealed. The last look reports the node if it still does not serve. */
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

/** A joining node still says "sealed" after the last share, but counts from 0 again. */
export async function give(
  client: VaultClient,
  shares: readonly Sensitive<string>[],
  signal: AbortSignal,
): Promise<void> {
  for (const share of shares) if ((await unseal(client, share, signal).catch(explainWrongShares)).progress === 0) return
}

export function explainWrongShares(cause: unknown): never {
  const wrong = /invalid key|must be a valid|authentication failed|failed to compute|verif|does not match|decrypt/
  if (!(cause instanceof VaultError) || !wrong.test(cause.errors.join())) throw cause
  throw new CommandError(
    'unseal-shares',
    `${cause.address} refuses these shares: at least one is not of this cluster`,
    {
      hint: 'all holders give theirs again; after a restore, the shares from the time of the backup count',
      cause,
    },
  )
}
