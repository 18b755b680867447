/**
 * Initialises a cluster and distributes its keys, encrypted.
 *
 * A cluster returns its keys only once, so Plenum takes three precautions. It validates all input before it sends the
 * request. It does not allow the request to be interrupted. It distributes the keys before anything else can fail.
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
import { groupBy } from '../../../base/collections/groups.ts'
import { type Observer, warn } from '../../../core/runtime/observer.ts'
import { CommandError, usageError, throwIfProblems } from '../../../base/findings/failure.ts'
import { type OpenHub, shown } from '../../../core/runtime/open-hub.ts'
import { forgetSession } from '../../../core/runtime/saved-session.ts'
import { checkKeyFolder, type KeyFile, keyFileOf, prepareKeyFolder, writeKeyFile, writeKeySet } from './key-files.ts'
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
  watchNodes,
} from '../../../core/cluster/nodes.ts'
import { putIntoService } from './unseal.ts'
import { waitUntil } from '../../../base/system/wait-until.ts'
import { tokensFor } from '../../../core/runtime/connect.ts'
import { withClient } from '../../../vault/with-client.ts'
import { readFingerprint } from '../../../core/backups/snapshot-seal.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export interface InitOptions extends NodesOptions {
  /**
   * The key holders. Each gets one share, and is specified as an `age1…` recipient or a file of public keys. If a file
   * lists several keys, any of the matching private keys can decrypt the share.
   */
  readonly holders: readonly string[]
  /** The number of shares required. Default: more than half of the holders. */
  readonly threshold?: number | undefined
  /** The holder of the root token. Default: the first holder. */
  readonly rootHolder?: string | undefined
  /**
   * Called as soon as the keys exist. If a key file could not be written, `unwritten.message` holds the only copy of
   * that key. The callback must then display or save the message.
   */
  readonly handOut: (files: readonly KeyFile[]) => void
}

type InitInput = Omit<InitOptions, 'handOut'>

export interface Initialised extends KeySplit {
  /** Recovery shares cannot unseal a node. They can only generate a root token. */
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
  const { split, holders, rootHolder, cluster, first } = await planInit(hub, options)
  prepareKeyFolder(cluster.keys)

  const { keys, rootToken } = await makeKeys(cluster, first, split)
  const files = await Promise.all([
    ...keys.map((key, at) => writeKeyFile(cluster.keys, `share-${at + 1}`, holders[at] ?? [], key)),
    ...(rootToken === undefined ? [] : [writeKeyFile(cluster.keys, 'root-token', rootHolder, rootToken)]),
  ])
  options.handOut(files)

  // The cluster is new, so discard any saved login session. That session was for an earlier cluster at the same
  // addresses.
  if (rootToken !== undefined) forgetSession(hub, cluster.endpoint)
  await putIntoService(cluster, () => Promise.resolve(keys))
  const tokens =
    rootToken === undefined ? tokensFor(hub, { as: 'operator', endpoint: cluster.endpoint }) : staticToken(rootToken)
  if (first.seal?.storageType === 'raft') await awaitVoters(cluster, tokens)
  if (files.every(({ unwritten }) => unwritten === undefined)) {
    const fingerprint = await withClient(openClient(cluster.endpoint, tokens), readFingerprint)
    writeKeySet(cluster.keys, files, keys, { fingerprint, replacedAt: 0, threshold: split.threshold })
  }
  return { ...split, kind: shareKindOf(first), files, nodes: cluster.addresses }
}

/** Returns the changes that `initCluster` would make. @throws {CommandError | ProblemsError | VaultError} */
export async function previewInit(hub: OpenHub, options: InitInput): Promise<string[]> {
  const { split, holders, rootHolder, cluster, first } = await planInit(hub, options)
  checkKeyFolder(cluster.keys)
  const isNew = first.seal?.initialized !== true
  // If the cluster initialised itself, creating its recovery keys requires a token. Fail now if the user is not logged
  // in.
  if (!isNew) tokensFor(hub, { as: 'operator', endpoint: cluster.endpoint })
  const shares = `${split.shares} ${shareKindOf(first)} key shares and a threshold of ${split.threshold}`
  const files = [
    ...holders.map((holder, at) => keyFileOf(cluster.keys, `share-${at + 1}`, holder)),
    ...(isNew ? [keyFileOf(cluster.keys, 'root-token', rootHolder)] : []),
  ]
  return [
    isNew
      ? `initialise ${first.address} with ${shares}`
      : `set up the initialised cluster at ${first.address} with ${shares}`,
    ...files.map(({ file, holder }) => `write ${shown(file)}, encrypted for ${holder.join(', ')}`),
    ...(isNew ? [`unseal ${cluster.addresses.join(', ')}`] : []),
  ]
}

async function planInit(hub: OpenHub, options: InitInput) {
  const split = splitOf(options)
  const holders = await readHolders(options.holders, split, options.observer)
  const rootHolder = await readHolder(options.rootHolder ?? options.holders[0] ?? '')
  const cluster = await findOwnCluster(hub, options)
  const first = await findFirst(cluster)
  return { split, holders, rootHolder, cluster, first }
}

function shareKindOf({ seal }: NodeState): Initialised['kind'] {
  return seal?.type === 'shamir' ? 'unseal' : 'recovery'
}

export function splitOf({
  holders: { length: shares },
  threshold = Math.floor(shares / 2) + 1,
}: Pick<InitInput, 'holders' | 'threshold'>): KeySplit {
  if (shares > 0 && shares < 256 && threshold <= shares && threshold >= Math.min(2, shares))
    return { shares, threshold }
  throw usageError(
    `invalid threshold ${threshold} for ${shares} holders`,
    'choose a threshold between 2 and the number of holders, or 1 for a single holder',
  )
}

export async function readHolders(
  given: readonly string[],
  { threshold }: KeySplit,
  observer: Observer,
): Promise<Recipient[][]> {
  const holders = await Promise.all(given.map(readHolder))
  const keys = holders.flatMap((holder) => [...new Set(holder.map(({ id }) => id))])
  for (const [key, shares] of groupBy(keys, (one) => one))
    if (threshold > 1 && shares.length >= threshold)
      warn(observer, `the key ${key} decrypts ${shares.length} shares, so its holder alone meets the threshold`)
  return holders
}

async function readHolder(given: string): Promise<Recipient[]> {
  const recipients = await readRecipients(given)
  // Test encryption with the public keys now. If it failed after initialisation, the key shares would be lost.
  await encryptFor(recipients, Buffer.alloc(1))
  return recipients
}

/**
 * Returns the node to initialise. Every node must respond, because an unreachable node may already be initialised.
 * Initialising another node would then create a second cluster.
 */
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
    throw new CommandError('cluster-initialised', `${done.address} is already initialised; nothing was changed`, {
      hint: `run ${plenum('cluster unseal')} to finish an interrupted init, or ${plenum('cluster status')} to see what remains to be done`,
    })
  throwIfProblems(problemsOfNodes(nodes.filter(({ state }) => state === 'unreachable')))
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
        hint: 'free up disk space without stopping the node, then run this command again to see the remaining steps',
        cause,
      })
    if (!isLostAnswer(cause)) throw cause
    throw new CommandError('cluster-keys-lost', `the response with the keys was lost: ${cause.message}`, {
      hint: 'run this command again. If it reports "already initialised", the keys are lost: create a new cluster, and copy any data to it with `plenum promote`',
      cause,
    })
  }
}

/** Waits until every node is a voter. Until then, the cluster cannot survive the loss of its first node. */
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
  throw new CommandError(
    'cluster-member',
    `the cluster is initialised, but only ${voters} of ${wanted} nodes are voters`,
    {
      hint: `check that the nodes can reach each other at their cluster_addr; ${plenum('cluster status')} shows which node is not a voter`,
    },
  )
}
