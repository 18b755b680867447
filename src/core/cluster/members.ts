/** Finds the problems of a cluster's raft members. Pure. */
import type { Problem } from '../../base/findings/failure.ts'
import type { FindingCode } from '../../base/findings/index.ts'
import type { RaftMember } from '../../vault/index.ts'
import type { NodeState } from './nodes.ts'

export function memberProblems(nodes: readonly NodeState[], members: readonly RaftMember[]): Problem[] {
  const isMember = ({ address }: NodeState): boolean => members.some((member) => member.address === address)
  // The addresses in plenum.yaml cannot always be compared with those of the cluster's members: plenum.yaml may list
  // the nodes under other hostnames, or list only a load balancer.
  const isComparable = nodes.length > members.length && nodes.some(isMember)
  return [
    ...members.flatMap(({ name, isHealthy, isVoter, lag }) => [
      ...when(
        !isHealthy,
        'cluster-member',
        `${name} is not keeping up with the leader and is ${lag} log entries behind`,
        'check that the node is running, has free disk space and is reachable at its cluster_addr',
      ),
      ...when(
        isHealthy && !isVoter,
        'cluster-member',
        `${name} is not a voter yet`,
        'wait: a new node takes up to 20 seconds to become a voter',
      ),
    ]),
    ...nodes.flatMap((node) =>
      when(
        isComparable && node.state === 'standby' && !isMember(node),
        'cluster-member',
        `${node.address} is not in the leader's member list, and may serve stale data`,
        'to rejoin a removed node, start it with empty storage',
      ),
    ),
  ]
}

export function when(isSo: boolean, code: FindingCode, message: string, hint: string): Problem[] {
  return isSo ? [{ code, message, hint }] : []
}
