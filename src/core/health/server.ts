/** Checks Vault's nodes, which needs no login, and its raft members. */
import type { Problem } from '../../base/findings/failure.ts'
import { readRaftMembers } from '../../vault/index.ts'
import { memberProblems } from '../cluster/members.ts'
import { findCluster, type NodeState, problemsOfNodes, readNodeStates } from '../cluster/nodes.ts'
import { endpointOf } from '../runtime/endpoint.ts'
import { silent } from '../runtime/observer.ts'
import { isOnDemand } from '../runtime/on-demand.ts'
import { commandLineFor, type OpenHub } from '../runtime/open-hub.ts'
import { findRunning } from '../runtime/running.ts'
import type { CheckContext } from './context.ts'
import { sample } from './metrics.ts'
import { type Finding, note, type Outcome, problem } from './outcome.ts'

interface ServerOutcome extends Outcome {
  /** 0 if the embedded server is stopped. */
  readonly nodeCount: number
  readonly isServing: boolean
}

/**
 * Returns the state of each Vault node. The list is empty if the embedded server is not running and VAULT_ADDR is not
 * set.
 */
async function nodesOf(hub: OpenHub, signal: AbortSignal): Promise<NodeState[]> {
  if (hub.target.kind !== 'embedded') return readNodeStates(await findCluster(hub, { observer: silent, signal }))
  if (!hub.env.get('VAULT_ADDR') && (await findRunning(hub.run)) === undefined) return []
  const endpoint = await endpointOf(hub)
  return readNodeStates({ endpoint, addresses: [endpoint.address], signal })
}

const isRaft = (nodes: readonly NodeState[]): boolean => nodes.some(({ seal }) => seal?.storageType === 'raft')

function assessNodes(nodes: readonly NodeState[]): { problems: Problem[]; isServing: boolean } {
  // A server without Raft has no leader, so a missing leader is not a problem.
  const problems = problemsOfNodes(nodes).filter(({ code }) => code !== 'cluster-leader' || isRaft(nodes))
  const isServing =
    nodes.some(({ seal }) => seal?.sealed === false) && problems.every(({ code }) => code !== 'cluster-leader')
  return { problems, isServing }
}

export async function checkServer(hub: OpenHub, signal: AbortSignal): Promise<ServerOutcome> {
  const nodes = await nodesOf(hub, signal)
  const { problems, isServing } = assessNodes(nodes)
  const notes = nodes.length === 0 ? ['the embedded server is not running'] : problems.map(({ message }) => message)
  return {
    ...describeNodes(hub, nodes, problems),
    nodeCount: nodes.length,
    isServing,
    samples: [
      sample('plenum_vault_serving', isServing, {}, notes),
      sample('plenum_cluster_problems', problems.length, { kind: 'nodes' }, notes),
      ...nodes.map(({ address, state }) => sample('plenum_node_sealed', state === 'sealed', { node: address })),
    ],
  }
}

function describeNodes(hub: OpenHub, nodes: readonly NodeState[], problems: readonly Problem[]): Outcome {
  const [first] = nodes
  if (first === undefined) return { findings: [stoppedFinding(hub)] }
  const isEmbedded = hub.target.kind === 'embedded' && !hub.env.get('VAULT_ADDR')
  if (problems.length > 0) {
    const found = problems.map(({ code, message, hint }) => {
      const text = message.replace(/^GET \S+: /, '')
      if (isEmbedded) return problem(text, 'run `plenum down`, then `plenum up`')
      // If the only node is unreachable, omit `hint`: the error message already says what to do.
      return problem(text, nodes.length === 1 && code === 'cluster-node-unreachable' ? undefined : hint)
    })
    return { findings: found }
  }
  const { address } = nodes.find(({ state }) => state === 'active') ?? first
  if (nodes.length > 1) return { summary: `${nodes.length} nodes, unsealed, leader at ${address}`, findings: [] }
  return { summary: isEmbedded ? `embedded, running at ${address}` : `${address}, unsealed`, findings: [] }
}

function stoppedFinding(hub: OpenHub): Finding {
  if (isOnDemand(hub)) return note('embedded, stopped; `plenum run` starts it when needed')
  return problem(
    'embedded, stopped; unless you start Airflow with `plenum run`, Airflow falls back to its environment variables and database',
    `run \`${commandLineFor('up --detach', hub)}\``,
  )
}

export async function checkMembers({ session }: CheckContext): Promise<Outcome> {
  const { endpoint, client, signal } = session
  const nodes = await nodesOf(session, signal)
  // Raft members cannot be listed from within a namespace.
  if (!isRaft(nodes) || endpoint.namespace !== undefined)
    return { summary: 'no raft members to list', findings: [], samples: [] }
  const notes = memberProblems(nodes, await readRaftMembers(client, signal)).map(({ message }) => message)
  return {
    findings: notes.map((text) => problem(text, 'run `plenum cluster status`')),
    samples: [sample('plenum_cluster_problems', notes.length, { kind: 'members' }, notes)],
  }
}
