/** Checks Vault's nodes, which needs no login, and its raft members. */
import type { Problem } from '../../base/findings/failure.ts'
import { readRaftMembers } from '../../vault/index.ts'
import { memberProblems } from '../cluster/members.ts'
import { findCluster, type FoundCluster, type NodeState, problemsOfNodes, readNodeStates } from '../cluster/nodes.ts'
import { type Endpoint, endpointOf } from '../runtime/endpoint.ts'
import { localVaultOf } from '../runtime/local-vault.ts'
import { silent } from '../runtime/observer.ts'
import { mustServe, needsVault } from '../workloads/serving.ts'
import { type OpenHub } from '../runtime/open-hub.ts'
import type { CheckContext } from './context.ts'
import { sample } from './metrics.ts'
import { type Finding, note, type Outcome, problem } from './outcome.ts'
import { LOCAL_VAULT } from '../../hub/local-vault.ts'
import { refusalOfLocalVault } from '../runtime/served.ts'
import { findCheckoutContainers } from '../workloads/checkout-containers.ts'
import { plenum } from '../../base/findings/command-line.ts'

interface ServerOutcome extends Outcome {
  /** 0 if the embedded server or the OpenBao service is stopped. */
  readonly nodeCount: number
  readonly isServing: boolean
  /** The running OpenBao service, so that a session need not ask Docker again. */
  readonly service: Endpoint | undefined
}

/** How the `server` check names each local Vault. */
const LABELS = { embedded: 'embedded', service: 'OpenBao service' } as const

/** Returns undefined if the Vault on this machine is not running and VAULT_ADDR is not set. */
async function findNodes(
  hub: OpenHub,
  signal: AbortSignal,
): Promise<Pick<FoundCluster, 'endpoint' | 'addresses' | 'signal'> | undefined> {
  if (hub.target.kind === 'remote') return findCluster(hub, { observer: silent, signal })
  const endpoint = await (localVaultOf(hub)?.find(hub, signal) ?? endpointOf(hub))
  return endpoint && { endpoint, addresses: [endpoint.address], signal }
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
  const found = await findNodes(hub, signal)
  const nodes = found === undefined ? [] : await readNodeStates(found)
  const { problems, isServing } = assessNodes(nodes)
  const local = localVaultOf(hub)
  const notes =
    local && found === undefined
      ? [`${LOCAL_VAULT[local.kind]} is not running`]
      : problems.map(({ message }) => message)
  return {
    ...(describeNodes(hub, nodes, problems) ?? { findings: [await stoppedFinding(hub, signal)] }),
    nodeCount: nodes.length,
    isServing,
    service: found?.endpoint.kind === 'service' ? found.endpoint : undefined,
    samples: [
      sample('plenum_vault_serving', isServing, {}, notes),
      // The outage of an only node has its own alert.
      sample('plenum_cluster_problems', nodes.length > 1 || isServing ? problems.length : 0, { kind: 'nodes' }, notes),
      ...nodes.map(({ address, state }) => sample('plenum_node_sealed', state === 'sealed', { node: address })),
    ],
  }
}

function describeNodes(hub: OpenHub, nodes: readonly NodeState[], problems: readonly Problem[]): Outcome | undefined {
  const [first] = nodes
  if (first === undefined) return undefined
  const local = localVaultOf(hub)
  if (problems.length > 0) {
    const found = problems.map(({ code, message, hint }) => {
      const text = message.replace(/^GET \S+: /, '')
      if (local) return problem(text, `run ${plenum('down')}, then ${plenum('up')}`)
      // If the only node is unreachable, omit `hint`: the error message already says what to do.
      return problem(text, nodes.length === 1 && code === 'cluster-node-unreachable' ? undefined : hint)
    })
    return { findings: found }
  }
  const { address } = nodes.find(({ state }) => state === 'active') ?? first
  if (nodes.length > 1) return { summary: `${nodes.length} nodes, unsealed, leader at ${address}`, findings: [] }
  return { summary: local ? `${LABELS[local.kind]}, running at ${address}` : `${address}, unsealed`, findings: [] }
}

async function stoppedFinding(hub: OpenHub, signal: AbortSignal): Promise<Finding> {
  const refusal = refusalOfLocalVault(hub)
  if (refusal !== undefined) return note("stopped, because this folder's containers do not read it", refusal.hint)
  if (hub.target.kind === 'service') {
    const all = await findCheckoutContainers(hub, signal)
    if ('cause' in all) return problem(all.message, all.hint)
    return all.some(needsVault)
      ? problem(
          'the OpenBao service is stopped, so Airflow cannot read from it',
          `run ${plenum('up', hub.environment)}`,
        )
      : note('OpenBao service, stopped; it starts with Airflow')
  }
  if (!(await mustServe(hub))) return note(`embedded, stopped; ${plenum('run')} starts it when needed`)
  return problem(
    `the embedded server is stopped; unless you start Airflow with ${plenum('run')}, its lookups fail or get old values`,
    `run ${plenum('up --detach', hub.environment)}`,
  )
}

export async function checkMembers({ session }: CheckContext): Promise<Outcome> {
  const { endpoint, client, signal } = session
  // Raft members cannot be listed from within a namespace. The OpenBao service is its only member.
  const canList = endpoint.kind !== 'service' && endpoint.namespace === undefined
  const found = canList ? await findNodes(session, signal) : undefined
  const nodes = found === undefined ? [] : await readNodeStates(found)
  if (!isRaft(nodes)) return { summary: 'no raft members to list', findings: [], samples: [] }
  const notes = memberProblems(nodes, await readRaftMembers(client, signal)).map(({ message }) => message)
  return {
    findings: notes.map((text) => problem(text, `run ${plenum('cluster status')}`)),
    samples: [sample('plenum_cluster_problems', notes.length, { kind: 'members' }, notes)],
  }
}
