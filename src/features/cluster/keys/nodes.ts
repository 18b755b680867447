/** Finds the nodes of an environment's cluster, and asks each of them how it is. None of this needs a token. */
import { join } from 'node:path'
import {
  noToken,
  readLeader,
  type SealStatus,
  sealStatus,
  type TokenProvider,
  VaultClient,
  VaultError,
} from '../../../vault/index.ts'
import {
  type ClusterFolder,
  clusterPath,
  describesCluster,
  readClusterFolder,
  requireClusterFolder,
} from '../../../core/cluster/folder.ts'
import { type Endpoint, endpointOf, isDeclared } from '../../../core/runtime/endpoint.ts'
import { type Problem, ProblemsError, wrongCall } from '../../../base/findings/failure.ts'
import { type OperationOptions, warn } from '../../../core/runtime/observer.ts'
import { type OpenHub, shown } from '../../../core/runtime/open-hub.ts'
import { waitUntil } from '../../../base/system/wait-until.ts'
import { withClient } from '../../../vault/with-client.ts'

export interface NodesOptions extends OperationOptions {
  /** The folder that `plenum cluster config` wrote. Default: `cluster/<environment>` of the hub, if it is there. */
  readonly dir?: string | undefined
  /** The folder of the encrypted shares. Default: `keys` in the cluster's folder. */
  readonly keys?: string | undefined
  /** How long to wait for nodes. Default: two minutes. */
  readonly waitMs?: number | undefined
}

export interface FoundCluster extends OperationOptions {
  readonly hub: OpenHub
  readonly endpoint: Endpoint
  readonly addresses: readonly string[]
  /** False if the addresses may be a balancer's, or those of some nodes only. */
  readonly hasAllNodes: boolean
  /** Undefined for a cluster that Plenum did not configure. */
  readonly described: ClusterFolder | undefined
  readonly keys: string
  readonly waitMs: number
}

export interface NodeState {
  readonly address: string
  readonly state: 'active' | 'standby' | 'sealed' | 'uninitialised' | 'unreachable'
  readonly seal?: SealStatus | undefined
  /** The address of the active node, as this one knows it. */
  readonly leader?: string | undefined
  /** The last entry of the raft log that it has stored. */
  readonly logIndex?: number | undefined
  /** Its certificate is from a CA that has been replaced. Only `status` looks for that. */
  readonly hasOldCa?: boolean | undefined
  readonly error?: VaultError
}

/** A frozen node accepts a connection and never answers. */
export const NODE_TIMEOUT_MS = 10_000

/** plenum.yaml may name only a balancer, so the nodes of the folder count where it describes this very cluster. */
export async function findCluster(hub: OpenHub, options: NodesOptions): Promise<FoundCluster> {
  if (hub.target.kind === 'embedded')
    throw wrongCall(
      `environment ${hub.environment} has the embedded server, and no cluster`,
      "choose the cluster's environment with -e",
    )
  const endpoint = await endpointOf(hub)
  const declared = [endpoint.address, ...(endpoint.connection.otherAddresses ?? [])]
  const where = { hub: hub.hub.file, environment: hub.environment, dir: options.dir }
  const folder = options.dir === undefined ? readClusterFolder(where) : requireClusterFolder(where)
  const own = folder?.nodes.map(({ address }) => address) ?? []
  const described = folder && describesCluster(folder, declared) ? folder : undefined
  if (options.dir !== undefined && described === undefined)
    throw wrongCall(
      `${shown(clusterPath(where))} describes other nodes than ${endpoint.address}`,
      `that address is from ${endpoint.source}; choose the folder's environment with -e, or leave --dir out`,
    )
  const addresses = described === undefined ? declared : own
  const { keys = join(clusterPath(where), 'keys'), waitMs = 120_000, observer, signal } = options
  return { hub, endpoint, addresses, hasAllNodes: described !== undefined, described, keys, waitMs, observer, signal }
}

/** For work with shares, a root token or a password: a VAULT_ADDR left in the shell must not lead them elsewhere. */
export async function findOwnCluster(hub: OpenHub, options: NodesOptions): Promise<FoundCluster> {
  const cluster = await findCluster(hub, options)
  if (isDeclared(hub, cluster.endpoint)) return cluster
  throw wrongCall(
    `VAULT_ADDR is not an address of environment ${hub.environment}`,
    'nothing was sent there; unset VAULT_ADDR, or name that address in plenum.yaml',
  )
}

/** A client of this node alone, which repeats nothing. Seals and members belong to no namespace. */
export function openNode(
  { endpoint }: Pick<FoundCluster, 'endpoint'>,
  address: string,
  tokens: TokenProvider = noToken,
  timeoutMs = 120_000,
): VaultClient {
  const alone = { address, otherAddresses: [], cluster: undefined, namespace: undefined, maxRetries: 0 }
  return new VaultClient({ ...endpoint.connection, ...alone, tokens, timeoutMs })
}

export function readNodeStates(cluster: Pick<FoundCluster, 'endpoint' | 'addresses' | 'signal'>): Promise<NodeState[]> {
  return Promise.all(
    cluster.addresses.map((one) =>
      withClient(openNode(cluster, one, noToken, NODE_TIMEOUT_MS), (client) => lookAt(client, cluster.signal)),
    ),
  )
}

async function lookAt(client: VaultClient, signal: AbortSignal): Promise<NodeState> {
  const { address } = client
  try {
    const seal = await sealStatus(client, signal)
    if (seal.sealed) return { address, seal, state: seal.initialized ? 'sealed' : 'uninitialised' }
    const leader = await readLeader(client, signal)
    return {
      address,
      seal,
      leader: leader?.address,
      logIndex: leader?.logIndex,
      state: leader?.isSelf === true ? 'active' : 'standby',
    }
  } catch (error) {
    if (error instanceof VaultError) return { address, state: 'unreachable', error }
    throw error
  }
}

/** Like `waitUntil`, and says once what it waits for when that takes long. */
export function watchNodes(
  cluster: FoundCluster,
  look: () => Promise<NodeState[]>,
  isDone: (seen: readonly NodeState[]) => boolean,
): Promise<NodeState[]> {
  let tellAt = Date.now() + NODE_TIMEOUT_MS
  return waitUntil(cluster, look, (seen) => {
    if (isDone(seen)) return true
    const silent = seen.filter(({ state }) => state === 'unreachable').map(({ address }) => address)
    if (silent.length === 0 || Date.now() < tellAt) return false
    tellAt = Infinity
    warn(cluster.observer, `waiting up to ${cluster.waitMs / 1000} s for ${silent.join(' and ')}`, 'Ctrl-C is safe')
    return false
  })
}

/** No waiting mends a certificate. */
export function hasBadCertificate({ error }: NodeState): boolean {
  return error?.code === 'vault-tls'
}

/** What is left when a node dies, or its disk fills, in the middle of its init. The server never recovers from it. */
export function isHalfInitialised({ error }: NodeState): boolean {
  return error?.errors.join().includes('initialized but no seal configuration') === true
}

export function refuseAny(problems: readonly Problem[]): void {
  if (problems.length > 0) throw new ProblemsError(problems)
}

/** What keeps these nodes from serving. Pure. */
export function problemsOfNodes(nodes: readonly NodeState[]): Problem[] {
  const count = (state: NodeState['state']): number => nodes.filter((node) => node.state === state).length
  const isNew = nodes.every(({ seal }) => seal?.initialized !== true)
  const problems = nodes.flatMap((node) => problemOf(node, isNew) ?? [])
  const leaders = new Set(nodes.filter(({ state }) => state === 'active').map(({ leader }) => leader))
  if (leaders.size > 1) {
    const hint =
      'if this lasts, they are separate clusters: stop those that lack your data, and let them join with empty storage'
    problems.push({ code: 'cluster-leader', message: `${[...leaders].join(' and ')} each lead`, hint })
  }
  const hasUnseenLeader = nodes.some(
    ({ leader }) => leader !== undefined && nodes.every((node) => node.address !== leader || hasBadCertificate(node)),
  )
  if (leaders.size === 0 && count('standby') > 0 && !hasUnseenLeader) {
    const hint = 'more than half of the nodes must run and be unsealed; an election takes up to 16 seconds'
    problems.push({ code: 'cluster-leader', message: 'no node leads, so nobody can write or log in', hint })
  }
  return problems
}

function problemOf(node: NodeState, isNew: boolean): Problem | undefined {
  const { address, state, seal, error } = node
  if (error !== undefined && hasBadCertificate(node)) {
    const hint =
      "the certificate must be valid and name this host; `plenum cluster renew` replaces those of Plenum's CA. After `cluster config --new-ca`, restart the node with its new files instead"
    return { code: 'cluster-node-certificate', message: error.message, hint }
  }
  if (isHalfInitialised(node))
    return {
      code: 'cluster-keys-lost',
      message: `${address} is half initialised`,
      hint: 'if its init has failed: stop it, see that its disk has room, start it with a new, empty data folder, and run `plenum cluster init`',
    }
  if (error?.status !== undefined)
    return {
      code: 'cluster-node-unreachable',
      message: `${address}: ${error.message}`,
      hint: "see the node's log and the room on its disk",
    }
  if (error !== undefined)
    return {
      code: 'cluster-node-unreachable',
      message: error.message,
      hint: 'start the node; if it ends again, see its log and the room on its disk',
    }
  if (state === 'uninitialised' && isNew)
    return {
      code: 'cluster-uninitialised',
      message: `${address} is not initialised`,
      hint: 'run `plenum cluster init`',
    }
  if (state === 'uninitialised')
    return {
      code: 'cluster-member',
      message: `${address} has not joined`,
      hint: "`plenum cluster unseal` joins it; if that fails, the node's log says why",
    }
  if (state !== 'sealed' || seal === undefined) return undefined
  if (seal.type !== 'shamir')
    return {
      code: 'cluster-sealed',
      message: `${address} has not unsealed itself`,
      hint: `no share helps: its log says what its ${seal.type} seal lacks`,
    }
  return {
    code: 'cluster-sealed',
    message: `${address} is sealed, and has ${seal.progress} of ${seal.threshold} shares`,
    hint: 'holders give theirs with `plenum cluster unseal`; the node keeps those that it has',
  }
}
