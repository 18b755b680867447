/** The monitor's checks that need no login: the seal status of each node, and the state of a running sync. */
import type { Problem } from '../../base/findings/failure.ts'
import { sample, type Checked } from '../../core/health/metrics.ts'
import { findCluster, readNodeStates, type NodeState, problemsOfNodes } from '../../core/cluster/nodes.ts'
import { endpointOf } from '../../core/runtime/endpoint.ts'
import { silent } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { findRunning } from '../../core/runtime/running.ts'
import { fetchSyncHealth } from '../sync/index.ts'

/**
 * Returns the state of each Vault node. The list is empty if the embedded server is not running and VAULT_ADDR is not
 * set.
 */
export async function nodesOf(hub: OpenHub, signal: AbortSignal): Promise<NodeState[]> {
  if (hub.target.kind !== 'embedded') return readNodeStates(await findCluster(hub, { observer: silent, signal }))
  if (!hub.env.get('VAULT_ADDR') && (await findRunning(hub.run)) === undefined) return []
  const endpoint = await endpointOf(hub)
  return readNodeStates({ endpoint, addresses: [endpoint.address], signal })
}

export const isRaft = (nodes: readonly NodeState[]): boolean => nodes.some(({ seal }) => seal?.storageType === 'raft')

export function assessNodes(nodes: readonly NodeState[]): { problems: Problem[]; isServing: boolean } {
  // A server without Raft has no leader, so a missing leader is not a problem.
  const problems = problemsOfNodes(nodes).filter(({ code }) => code !== 'cluster-leader' || isRaft(nodes))
  const isServing =
    nodes.some(({ seal }) => seal?.sealed === false) && problems.every(({ code }) => code !== 'cluster-leader')
  return { problems, isServing }
}

export async function checkSeal(hub: OpenHub, signal: AbortSignal): Promise<Checked> {
  const nodes = await nodesOf(hub, signal)
  const { problems, isServing } = assessNodes(nodes)
  const notes = nodes.length === 0 ? ['the embedded server is not running'] : problems.map(({ message }) => message)
  return {
    samples: [
      sample('plenum_vault_serving', isServing, {}, notes),
      sample('plenum_cluster_problems', problems.length, { kind: 'nodes' }, notes),
      ...nodes.map(({ address, state }) => sample('plenum_node_sealed', state === 'sealed', { node: address })),
    ],
  }
}

export async function checkSync(url: string): Promise<Checked> {
  const health = await fetchSyncHealth(url)
  if (health === undefined) return { gaps: [`no response from plenum sync at ${url}`] }
  const { lagSeconds, problems, status } = health
  return {
    samples: [
      sample('plenum_sync_age_seconds', lagSeconds ?? Infinity),
      sample('plenum_sync_problems', problems + Number(status !== 'ok'), {}, ['run `plenum sync status` for details']),
    ],
  }
}
