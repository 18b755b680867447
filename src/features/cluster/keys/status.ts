/**
 * Collects a cluster's status without changing anything. This must also work on a broken cluster. If one part of the
 * status cannot be read, Plenum reports the failure and still shows the other parts.
 */
import { unlessDenied } from '../../../core/apply/index.ts'
import { readBackupStatus } from '../../../core/backups/status.ts'
import { hasUnfinishedRestore, unfinishedRestore } from '../../../core/backups/unfinished-restore.ts'
import { jobRoleTokens, loginSource } from '../../../core/runtime/connect.ts'
import { isLoginExpired } from '../../../core/runtime/session-tokens.ts'
import {
  listAuditDevices,
  listRootTokens,
  lookupSelf,
  readRaftMembers,
  type TokenProvider,
  type VaultClient,
  VaultError,
} from '../../../vault/index.ts'
import { acceptedCertificate } from '../../../core/cluster/served-certificate.ts'
import { isDeclared, openClient } from '../../../core/runtime/endpoint.ts'
import { describeFailure, type Problem } from '../../../base/findings/failure.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { lockedProblem, readLockedRoles } from '../../../core/credentials/locked-roles.ts'
import { readHoldings } from '../../../core/credentials/holdings.ts'
import { unreadableTokensProblem } from '../../../core/credentials/tokens.ts'
import { type ClusterDetails, checkClusterHealth, type SeenNode, stalledProblems, type Verdict } from './health.ts'
import {
  type NodesOptions,
  findCluster,
  type FoundCluster,
  hasBadCertificate,
  type NodeState,
  problemsOfNodes,
} from '../../../core/cluster/nodes.ts'
import { isOfOldCa, readStatesWithOldCa } from './old-ca.ts'
import { currentTokens } from './root-token.ts'
import { waitUntil } from '../../../base/system/wait-until.ts'
import { withClient } from '../../../vault/with-client.ts'
import { checkKeyShares } from '../../../core/health/key-shares.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export interface ClusterStatus extends ClusterDetails, Verdict {
  readonly nodes: readonly (Pick<SeenNode, 'address' | 'state' | 'seal' | 'leader' | 'hasOldCa'> & {
    readonly certificateExpiresAt: string | undefined
  })[]
}

/** How long to wait for a lagging standby. A healthy standby stores a new raft log entry within half a second. */
const CATCH_UP_MS = 3000

const unseen = (): Problem => ({
  code: 'cluster-sign-in',
  message:
    'some details (members, credentials or backups) are not shown, because Plenum has no token that can read them',
  hint: `run ${plenum('login --admin')}; on a new cluster, run ${plenum('cluster harden')} first`,
})

/** Returns the cluster's status. If `waitMs` is set, polls until there are no errors or the time is up. */
export async function clusterStatus(hub: OpenHub, options: NodesOptions): Promise<ClusterStatus> {
  const cluster = await findCluster(hub, { ...options, waitMs: options.waitMs ?? 0 })
  return waitUntil(
    cluster,
    () => readClusterStatus(cluster),
    ({ errors }) => errors.length === 0,
  )
}

async function readClusterStatus(cluster: FoundCluster): Promise<ClusterStatus> {
  const states = await readStatesWithOldCa(cluster)
  const nodes = await Promise.all(states.map((node) => withCertificate(cluster, node)))
  const isLed =
    nodes.some(({ leader }) => leader !== undefined) &&
    problemsOfNodes(nodes).every(({ code }) => code !== 'cluster-leader')
  // Send a token only if every node is trusted. Any node may see the token, because standbys forward requests to the
  // leader.
  const isTrusted = !nodes.some(
    (node) =>
      node.hasOldCa === true || (hasBadCertificate(node) && nodes.some(({ leader }) => leader === node.address)),
  )
  const seen: Partial<ClusterDetails & Verdict> =
    isLed && isTrusted ? await readDetailsWithAnyLogin(cluster, nodes) : {}
  const { errors = [], warnings = [], ...inside } = seen
  const verdict = checkClusterHealth(nodes, inside, Date.now())
  // An unfinished restore normally shows in the backup status in Vault. But a restore often invalidates every token, so
  // that status may be unreadable. Fall back to the local marker file.
  const isRestoreUnseen = inside.backup === undefined && hasUnfinishedRestore(cluster.hub)
  return {
    nodes: nodes.map(({ address, state, seal, leader, certificateExpiresAt, hasOldCa }) => ({
      address,
      state,
      seal,
      leader,
      certificateExpiresAt:
        certificateExpiresAt === undefined ? undefined : new Date(certificateExpiresAt).toISOString(),
      hasOldCa,
    })),
    ...inside,
    errors: [
      ...verdict.errors,
      ...(isRestoreUnseen ? [unfinishedRestore()] : []),
      ...(await stalled(cluster, states)),
      ...errors,
    ],
    warnings: [...verdict.warnings, ...warnings],
  }
}

async function stalled(cluster: FoundCluster, states: readonly NodeState[]): Promise<Problem[]> {
  if (stalledProblems(states, states).length === 0) return []
  return waitUntil(
    { ...cluster, waitMs: CATCH_UP_MS },
    async () => stalledProblems(states, await readStatesWithOldCa(cluster)),
    (problems) => problems.length === 0,
  )
}

/**
 * Reads the cluster details that need a token. A restore or a revocation may have invalidated the user's session. In
 * that case, tries the credentials of the scheduled `cluster renew` job.
 */
async function readDetailsWithAnyLogin(
  cluster: FoundCluster,
  nodes: readonly NodeState[],
): Promise<ClusterDetails & Verdict> {
  const { hub, endpoint } = cluster
  const readWith = (tokens: TokenProvider) =>
    withClient(openClient(endpoint, tokens), (client) => readClusterDetails(cluster, client, nodes))
  const seen = await readWith(currentTokens(cluster, 'renew'))
  const isRefused = seen.backup === undefined && seen.warnings.some(({ message }) => message === unseen().message)
  const role = isRefused && loginSource(hub, endpoint) === 'session' ? jobRoleTokens(hub, 'renew', endpoint) : undefined
  return role === undefined ? seen : readWith(role)
}

async function readClusterDetails(
  cluster: FoundCluster,
  client: VaultClient,
  nodes: readonly NodeState[],
): Promise<ClusterDetails & Verdict> {
  const { hub, endpoint, signal } = cluster
  const errors: Problem[] = []
  const skipped: Problem[] = []
  async function part<T>(read: () => Promise<T>): Promise<T | undefined> {
    try {
      const found = await unlessDenied(read)
      return found === 'hidden' ? undefined : found
    } catch (error) {
      signal.throwIfAborted()
      if (isLoginExpired(error)) return undefined
      // The hub's mount does not exist until `cluster harden` has run.
      if (error instanceof VaultError && error.code === 'vault-not-found') return undefined
      const isServer = error instanceof VaultError && error.code === 'vault-server'
      const hint =
        "check the leader's log and whether its disks are full: a leader with full disks rejects all requests. If you stop the leader, another node takes over"
      errors.push(...describeFailure(error).problems.map((problem) => (isServer ? { ...problem, hint } : problem)))
      return undefined
    }
  }
  if ((await part(() => lookupSelf(client, signal))) === undefined)
    return { errors, warnings: errors.some(({ code }) => code === 'vault-server') ? [] : [unseen()] }
  const isWhole = endpoint.namespace === undefined
  const hasMembers = isWhole && nodes.some(({ seal }) => seal?.storageType === 'raft')
  const [members, holdings, backup, audit, roots, locked = []] = await Promise.all([
    hasMembers ? part(() => readRaftMembers(client, signal)) : undefined,
    isDeclared(hub, endpoint) ? part(() => readHoldings(hub, endpoint, client, cluster)) : undefined,
    part(() => readBackupStatus(client, hub)),
    isWhole ? part(() => listAuditDevices(client, signal)) : undefined,
    part(() => listRootTokens(client, signal, { onUnreadable: (all) => skipped.push(unreadableTokensProblem(all)) })),
    part(() => readLockedRoles(hub, { endpoint, client, signal })),
  ])
  const session = { ...hub, endpoint, client, signal, observer: cluster.observer, mount: hub.hub.vault.mount }
  const keys = await part(() => checkKeyShares(session, cluster.keys))
  for (const { state, message, hint } of keys?.findings ?? []) {
    const found = { code: 'key-shares', message, hint: hint ?? undefined } as const
    if (state === 'problem') errors.push(found)
    else skipped.push(state === 'not-checked' ? { ...found, message: `not checked: ${message}` } : found)
  }
  const credentials = holdings?.map(({ credential }) =>
    credential.state !== 'ended' && locked.some(({ role }) => role === credential.role)
      ? { ...credential, state: 'locked' as const }
      : credential,
  )
  const isPartial =
    (hasMembers && members === undefined) ||
    backup === undefined ||
    credentials?.some(({ state }) => state === 'hidden') === true
  return {
    members,
    credentials,
    backup,
    audit,
    rootTokens: roots?.length,
    errors: [...errors, ...locked.map(lockedProblem)],
    warnings: [...(isPartial && errors.length === 0 ? [unseen()] : []), ...skipped],
  }
}

/**
 * Adds details of the certificate that the node serves. Skips the node if the TLS connection fails, because that
 * failure is already reported in the node's state.
 */
async function withCertificate(cluster: FoundCluster, node: NodeState): Promise<SeenNode> {
  const { address, error, hasOldCa = false } = node
  const served =
    error === undefined && !hasOldCa ? await acceptedCertificate(cluster.endpoint.connection, address) : undefined
  if (served === undefined) return node
  if (isOfOldCa(cluster, address, served)) return { ...node, hasOldCa: true }
  return {
    ...node,
    certificateCreatedAt: Date.parse(served.valid_from),
    certificateExpiresAt: Date.parse(served.valid_to),
  }
}
