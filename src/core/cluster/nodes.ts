/** Finds the nodes of an environment's cluster and reads the state of each. No token is needed. */
import { join } from 'node:path'
import {
  noToken,
  readLeader,
  type SealStatus,
  sealStatus,
  type TokenProvider,
  VaultClient,
  VaultError,
} from '../../vault/index.ts'
import { type ClusterFolder, clusterPath, describesCluster, readClusterFolder, requireClusterFolder } from './folder.ts'
import { type Endpoint, endpointOf, isDeclared } from '../runtime/endpoint.ts'
import { type Problem, usageError } from '../../base/findings/failure.ts'
import { type OperationOptions, warn } from '../runtime/observer.ts'
import { type OpenHub, shown } from '../runtime/open-hub.ts'
import { waitUntil } from '../../base/system/wait-until.ts'
import { withClient } from '../../vault/with-client.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface NodesOptions extends OperationOptions {
  /**
   * The folder that `plenum cluster config` wrote. Default: `cluster/<environment>` in the hub's folder, if it exists.
   */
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
  /** True if `addresses` lists every node. False if `addresses` may be incomplete or may point to a load balancer. */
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
  /** The address of the active node, as reported by this node. */
  readonly leader?: string | undefined
  /** The index of the last raft log entry that this node has stored. */
  readonly logIndex?: number | undefined
  /** True if the node's certificate is signed by a CA that has been replaced. Only `cluster status` sets this field. */
  readonly hasOldCa?: boolean | undefined
  readonly error?: VaultError
}

/** The timeout for a request to one node. A frozen node accepts connections but never responds. */
export const NODE_TIMEOUT_MS = 10_000

/**
 * Finds the cluster's nodes. Prefers the node list in the cluster's folder, because plenum.yaml may list only a load
 * balancer. The folder is used only if it describes the same cluster as plenum.yaml.
 */
export async function findCluster(hub: OpenHub, options: NodesOptions): Promise<FoundCluster> {
  if (hub.target.kind !== 'remote')
    throw usageError(
      `environment ${hub.environment} uses the ${hub.target.kind === 'service' ? 'OpenBao service' : 'embedded server'}, not a cluster`,
      "select the cluster's environment with -e",
    )
  const endpoint = await endpointOf(hub)
  const declared = [endpoint.address, ...(endpoint.connection.otherAddresses ?? [])]
  const where = { hub: hub.hub.file, environment: hub.environment, dir: options.dir }
  const folder = options.dir === undefined ? readClusterFolder(where) : requireClusterFolder(where)
  const own = folder?.nodes.map(({ address }) => address) ?? []
  const described = folder && describesCluster(folder, declared) ? folder : undefined
  if (options.dir !== undefined && described === undefined)
    throw usageError(
      `the folder ${shown(clusterPath(where))} does not contain the configuration of the cluster at ${endpoint.address}`,
      `the cluster's address comes from ${endpoint.source}; omit --dir, or use -e to select the environment that matches the folder`,
    )
  const addresses = described === undefined ? declared : own
  const { keys = join(clusterPath(where), 'keys'), waitMs = 120_000, observer, signal } = options
  return { hub, endpoint, addresses, hasAllNodes: described !== undefined, described, keys, waitMs, observer, signal }
}

/**
 * Like `findCluster`, but accepts only addresses that are declared for the environment. Otherwise a leftover VAULT_ADDR
 * could make Plenum send key shares, a root token or a password to the wrong server.
 */
export async function findOwnCluster(hub: OpenHub, options: NodesOptions): Promise<FoundCluster> {
  const cluster = await findCluster(hub, options)
  if (isDeclared(hub, cluster.endpoint)) return cluster
  throw usageError(
    `VAULT_ADDR is not an address of environment ${hub.environment}`,
    'nothing was sent to that address; unset VAULT_ADDR, or add the address to plenum.yaml',
  )
}

/**
 * Opens a client for a single node, without failover or retries. It uses no namespace, because seal and membership
 * endpoints are not namespaced.
 */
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
      withClient(openNode(cluster, one, noToken, NODE_TIMEOUT_MS), (client) => readNodeState(client, cluster.signal)),
    ),
  )
}

async function readNodeState(client: VaultClient, signal: AbortSignal): Promise<NodeState> {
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

/** Like `waitUntil`, but warns once about unreachable nodes if the wait takes long. */
export function watchNodes(
  cluster: FoundCluster,
  readStates: () => Promise<NodeState[]>,
  isDone: (seen: readonly NodeState[]) => boolean,
): Promise<NodeState[]> {
  let warnAt = Date.now() + NODE_TIMEOUT_MS
  return waitUntil(cluster, readStates, (seen) => {
    if (isDone(seen)) return true
    const silent = seen.filter(({ state }) => state === 'unreachable').map(({ address }) => address)
    if (silent.length === 0 || Date.now() < warnAt) return false
    warnAt = Infinity
    warn(
      cluster.observer,
      `waiting up to ${cluster.waitMs / 1000} s for ${silent.join(' and ')}`,
      'it is safe to press Ctrl-C',
    )
    return false
  })
}

/** Checks whether the node failed with a TLS error, which waiting cannot fix. */
export function hasBadCertificate({ error }: NodeState): boolean {
  return error?.code === 'vault-tls'
}

/**
 * Checks whether the node crashed or ran out of disk space during initialisation. The server never recovers from this
 * state.
 */
export function isHalfInitialised({ error }: NodeState): boolean {
  return error?.errors.join().includes('initialized but no seal configuration') === true
}

/** Returns the problems that prevent these nodes from serving. Pure. */
export function problemsOfNodes(nodes: readonly NodeState[]): Problem[] {
  const count = (state: NodeState['state']): number => nodes.filter((node) => node.state === state).length
  const isNew = nodes.every(({ seal }) => seal?.initialized !== true)
  const problems = nodes.flatMap((node) => problemOf(node, isNew) ?? [])
  const leaders = new Set(nodes.filter(({ state }) => state === 'active').map(({ leader }) => leader))
  if (leaders.size > 1) {
    const hint =
      'if this persists, the nodes have formed separate clusters: stop the nodes that do not have your data, and rejoin them with empty storage'
    problems.push({
      code: 'cluster-leader',
      message: `${[...leaders].join(' and ')} each claim to be the leader`,
      hint,
    })
  }
  const hasUnseenLeader = nodes.some(
    ({ leader }) => leader !== undefined && nodes.every((node) => node.address !== leader || hasBadCertificate(node)),
  )
  if (leaders.size === 0 && count('standby') > 0 && !hasUnseenLeader) {
    const hint =
      'make sure that more than half of the nodes are running and unsealed; an election takes up to 16 seconds'
    problems.push({ code: 'cluster-leader', message: 'the cluster has no leader, so writes and logins fail', hint })
  }
  return problems
}

function problemOf(node: NodeState, isNew: boolean): Problem | undefined {
  const { address, state, seal, error } = node
  if (error !== undefined && hasBadCertificate(node)) {
    const hint = `the node needs a certificate that is valid for this host. If Plenum generated the CA, run ${plenum('cluster renew')}. If you just ran \`cluster config --new-ca\`, restart the node with its new files instead. If you reinstalled the server, copy its new ca.pem`
    return { code: 'cluster-node-certificate', message: error.message, hint }
  }
  if (isHalfInitialised(node))
    return {
      code: 'cluster-keys-lost',
      message: `${address} is only partly initialised`,
      hint: `if initialisation failed, stop the node, make sure it has free disk space, start it with a new, empty data folder, and run ${plenum('cluster init')}`,
    }
  if (error?.status !== undefined)
    return {
      code: 'cluster-node-unreachable',
      message: `${address}: ${error.message}`,
      hint: "check the node's log and whether its disk is full",
    }
  if (error !== undefined)
    return {
      code: 'cluster-node-unreachable',
      message: error.message,
      hint: 'start the node; if it exits again, check its log and whether its disk is full',
    }
  if (state === 'uninitialised' && isNew)
    return {
      code: 'cluster-uninitialised',
      message: `${address} is not initialised`,
      hint: `run ${plenum('cluster init')}; to replace a lost server, run ${plenum('backup restore')} instead`,
    }
  if (state === 'uninitialised')
    return {
      code: 'cluster-member',
      message: `${address} has not joined the cluster`,
      hint: `run ${plenum('cluster unseal')} to add the node to the cluster; if that fails, check the node's log`,
    }
  if (state !== 'sealed' || seal === undefined) return undefined
  if (seal.type !== 'shamir')
    return {
      code: 'cluster-sealed',
      message: `${address} has not auto-unsealed`,
      hint: `check the node's log for problems with its ${seal.type} seal; key shares cannot unseal it`,
    }
  return {
    code: 'cluster-sealed',
    message: `${address} is sealed and has received ${seal.progress} of ${seal.threshold} key shares`,
    hint: `ask the key holders to run ${plenum('cluster unseal')}; the node remembers the shares it has already received`,
  }
}
