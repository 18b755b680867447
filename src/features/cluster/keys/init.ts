/**
 * Initialises a cluster once, and hands its keys out encrypted.
 *
 * A cluster tells its keys only once. So all that can be refused is refused before it is asked, the request cannot be
 * interrupted, and the keys are handed out before anything else can fail.
 */
import { encryptFor, readRecipients, type Recipient } from '../../../base/encryption/index.ts'
import type { Sensitive } from '../../../base/sensitive/index.ts'
import {
  initialize,
  isLostAnswer,
  type KeySplit,
  makeRecoveryKeys,
  readRaftMembers,
  staticToken,
  type TokenProvider,
  VaultError,
} from '../../../vault/index.ts'
import { openClient } from '../../../core/runtime/endpoint.ts'
import { CommandError, wrongCall } from '../../../base/findings/failure.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { forgetSession } from '../../../core/runtime/saved-session.ts'
import { type KeyFile, prepareKeyFolder, writeKeyFile } from './key-files.ts'
import {
  type NodesOptions,
  findOwnCluster,
  type FoundCluster,
  hasBadCertificate,
  isHalfInitialised,
  readNodeStates,
  type NodeState,
  openNode,
  problemsOfNodes,
  refuseAny,
  watchNodes,
} from './nodes.ts'
import { putIntoService } from './unseal.ts'
import { waitUntil } from '../../../base/system/wait-until.ts'
import { tokensFor } from '../../../core/runtime/connect.ts'
import { withClient } from '../../../vault/with-client.ts'

export interface InitOptions extends NodesOptions {
  /** One share for each: `age1…`, or a file of public keys. Every key of one file opens that share. */
  readonly holders: readonly string[]
  /** Default: more than half of the holders. */
  readonly threshold?: number | undefined
  /** Default: the first holder. */
  readonly rootHolder?: string | undefined
  /** Called as soon as the keys exist. It has to show or keep every message that is `unwritten`. */
  readonly handOut: (files: readonly KeyFile[]) => void
}

export interface Initialised extends KeySplit {
  /** Recovery shares unseal nothing; they make a root token. */
  readonly kind: 'unseal' | 'recovery'
  readonly files: readonly KeyFile[]
  readonly nodes: readonly string[]
}

interface Keys {
  readonly keys: readonly Sensitive<string>[]
  readonly rootToken?: Sensitive<string>
}

/** @throws {CommandError | ProblemsError | VaultError} */
export async function initCluster(hub: OpenHub, options: InitOptions): Promise<Initialised> {
  const split = splitOf(options)
  const holders = await Promise.all(options.holders.map(readHolder))
  const rootHolder = await readHolder(options.rootHolder ?? options.holders[0] ?? '')
  const cluster = await findOwnCluster(hub, options)
  const first = await findFirst(cluster)
  prepareKeyFolder(cluster.keys)

  const { keys, rootToken } = await makeKeys(cluster, first, split)
  const files = await Promise.all([
    ...keys.map((key, at) => writeKeyFile(cluster.keys, `share-${at + 1}`, holders[at] ?? [], key)),
    ...(rootToken === undefined ? [] : [writeKeyFile(cluster.keys, 'root-token', rootHolder, rootToken)]),
  ])
  options.handOut(files)

  // A session at these addresses is that of an earlier cluster.
  if (rootToken !== undefined) forgetSession(hub, cluster.endpoint)
  await putIntoService(cluster, () => Promise.resolve(keys))
  if (first.seal?.storageType === 'raft')
    await awaitVoters(
      cluster,
      rootToken === undefined ? tokensFor(hub, { as: 'operator', endpoint: cluster.endpoint }) : staticToken(rootToken),
    )
  return { ...split, kind: first.seal?.type === 'shamir' ? 'unseal' : 'recovery', files, nodes: cluster.addresses }
}

function splitOf({ holders: { length: shares }, threshold = Math.floor(shares / 2) + 1 }: InitOptions): KeySplit {
  if (shares > 0 && shares < 256 && threshold <= shares && threshold >= Math.min(2, shares))
    return { shares, threshold }
  throw wrongCall(
    `a threshold of ${threshold} does not fit ${shares} holders`,
    'it is at least 2, unless there is one holder, and at most their number',
  )
}

async function readHolder(given: string): Promise<Recipient[]> {
  const recipients = await readRecipients(given)
  // A trial, while a failure costs nothing.
  await encryptFor(recipients, Buffer.alloc(1))
  return recipients
}

/** Every node has to answer: a silent one may hold the cluster already, and there would be two. */
async function findFirst(cluster: FoundCluster): Promise<NodeState> {
  const hasShares = ({ seal }: NodeState): boolean => seal?.initialized === true && seal.shares > 0
  const nodes = await watchNodes(
    cluster,
    () => readNodeStates(cluster),
    (seen) =>
      seen.some((node) => hasShares(node) || hasBadCertificate(node) || isHalfInitialised(node)) ||
      seen.every(({ seal }) => seal !== undefined),
  )
  const done = nodes.find(hasShares)
  if (done !== undefined)
    throw new CommandError('cluster-initialised', `${done.address} is initialised already; nothing was changed`, {
      hint: '`plenum cluster unseal` finishes an init that was cut short, and `plenum cluster status` says what is left',
    })
  refuseAny(problemsOfNodes(nodes.filter(({ state }) => state === 'unreachable')))
  return nodes.reduce((first, node) => (node.seal?.initialized === true ? node : first))
}

async function makeKeys(cluster: FoundCluster, { address, seal }: NodeState, split: KeySplit): Promise<Keys> {
  try {
    if (seal?.initialized !== true)
      return await withClient(openNode(cluster, address), (client) =>
        initialize(client, { ...split, recovery: seal?.type !== 'shamir' }),
      )
    const tokens = tokensFor(cluster.hub, { as: 'operator', endpoint: cluster.endpoint })
    await putIntoService(cluster, () => Promise.resolve([]))
    const active = (await readNodeStates(cluster)).find(({ state }) => state === 'active')
    return {
      keys: await withClient(openNode(cluster, active?.address ?? address, tokens), (client) =>
        makeRecoveryKeys(client, split),
      ),
    }
  } catch (cause) {
    if (cause instanceof VaultError && cause.errors.join().includes('no space left'))
      throw new CommandError('cluster-keys-lost', `${address} could not store the keys: ${cause.message}`, {
        hint: 'make room on its disk, and run it again while the node still runs: it then says what is left',
        cause,
      })
    if (!isLostAnswer(cause)) throw cause
    throw new CommandError('cluster-keys-lost', `the keys did not arrive: ${cause.message}`, {
      hint: 'run it again. If it then says "initialised already", nobody has the keys: make a new cluster, and promote to it what this one holds, if anything',
      cause,
    })
  }
}

/** Until the others vote, the cluster does not survive the loss of its first node. */
export async function awaitVoters(cluster: FoundCluster, tokens: TokenProvider): Promise<void> {
  const wanted = cluster.addresses.length
  const voters = await withClient(openClient(cluster.endpoint, tokens), (client) =>
    waitUntil(
      cluster,
      async () => (await readRaftMembers(client, cluster.signal)).filter((one) => one.isVoter && one.isHealthy).length,
      (count) => count >= wanted,
    ),
  )
  if (voters >= wanted) return
  throw new CommandError('cluster-member', `the cluster is initialised, but only ${voters} of ${wanted} nodes vote`, {
    hint: 'the nodes must reach each other at their cluster_addr; `plenum cluster status` shows which one does not vote',
  })
}
